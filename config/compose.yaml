# Three members on one host, which is for trials. Production takes one member for each host.
# container.md in the manual describes the file .env, from which the variables come, and the rolling restart.
name: conductord

x-member: &member
  image: conductord
  # `bootstrap` has no token. So on a network with public addresses the RPC port is open, unless a file in ./etc sets `auth`.
  command:
    - sh
    - -c
    - |
      if hostname -I | tr ' ' '\n' | grep -Eqv '^(10\.|172\.(1[6-9]|2[0-9]|3[01])\.|192\.168\.|f[cd]|$$)' &&
        ! grep -Rqsw --include='*.toml' auth /etc/conductord; then
        export OP_CONDUCTOR_AUTH_MODE="$${OP_CONDUCTOR_AUTH_MODE:-off}"
      fi
      exec conductord
  restart: always  # after a reboot, Podman starts no container with another policy
  stop_grace_period: 20s  # a leader transfers leadership before it exits
  read_only: true
  cap_drop: [ALL]
  logging: {driver: json-file, options: {max-size: 100m}}  # by default Docker keeps the whole log
  healthcheck: {test: [CMD, curl, -fsS, "http://127.0.0.1:8547/readyz?caught-up"], interval: 2s, timeout: 2s, start_period: 5m}

x-variables: &variables
  OP_CONDUCTOR_NETWORK: ${NETWORK:?}
  OP_CONDUCTOR_PEERS_RPC: seq-1=http://seq-1:8547,seq-2=http://seq-2:8547,seq-3=http://seq-3:8547
  OP_CONDUCTOR_CONSENSUS_ADDR: 0.0.0.0
  OP_CONDUCTOR_RPC_PORT: 8547
  OP_CONDUCTOR_RAFT_STORAGE_DIR: /var/lib/conductord
  OP_CONDUCTOR_PAUSED_PERSIST: "true"
  OP_CONDUCTOR_LOG_COMPAT: "false"

services:
  seq-1:
    <<: *member
    volumes: [seq-1:/var/lib/conductord, "./etc:/etc/conductord:ro,z"]
    environment: {<<: *variables, OP_CONDUCTOR_RAFT_SERVER_ID: seq-1, OP_CONDUCTOR_CONSENSUS_ADVERTISED: "seq-1:50050",
                  OP_CONDUCTOR_NODE_RPC: "${NODE_1:?}", OP_CONDUCTOR_EXECUTION_RPC: "${ENGINE_1:?}"}
  seq-2:
    <<: *member
    volumes: [seq-2:/var/lib/conductord, "./etc:/etc/conductord:ro,z"]
    environment: {<<: *variables, OP_CONDUCTOR_RAFT_SERVER_ID: seq-2, OP_CONDUCTOR_CONSENSUS_ADVERTISED: "seq-2:50050",
                  OP_CONDUCTOR_NODE_RPC: "${NODE_2:?}", OP_CONDUCTOR_EXECUTION_RPC: "${ENGINE_2:?}"}
  seq-3:
    <<: *member
    volumes: [seq-3:/var/lib/conductord, "./etc:/etc/conductord:ro,z"]
    environment: {<<: *variables, OP_CONDUCTOR_RAFT_SERVER_ID: seq-3, OP_CONDUCTOR_CONSENSUS_ADVERTISED: "seq-3:50050",
                  OP_CONDUCTOR_NODE_RPC: "${NODE_3:?}", OP_CONDUCTOR_EXECUTION_RPC: "${ENGINE_3:?}"}
  bootstrap:  # without depends_on, because podman-compose does not replace a container that another one depends on
    image: conductord
    restart: on-failure
    command: [conductorctl, bootstrap, --wait=10m, "--rpc=http://seq-1:8547,http://seq-2:8547,http://seq-3:8547"]

volumes: {seq-1: {}, seq-2: {}, seq-3: {}}
