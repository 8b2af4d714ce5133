# Prometheus alerts. The members of one cluster share one job, and no other cluster is in that job.
# The thresholds suit block times up to 2 s and the default limits.
# A failed scrape removes all series of its target. Rules that must fire when all conductors are down therefore
# start from the jobs that have had a conductor in the last 7 days.
groups:
  - name: conductord
    rules:
      - alert: NoActiveSequencer
        expr: >-
          (count by (job) (last_over_time(op_conductor_up[7d])) unless on (job) op_conductor_active == 1)
          or absent(last_over_time(op_conductor_up[7d]))
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'No sequencer of the cluster {{ $labels.job }} produces blocks'
      - alert: TwoActiveSequencers
        expr: sum by (job) (op_conductor_active) > 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: 'Two conductors of {{ $labels.job }} report an active sequencer'
      - alert: NoLeader
        expr: >-
          (count by (job) (last_over_time(op_conductor_up[7d])) unless on (job) op_conductor_leader == 1)
          or absent(last_over_time(op_conductor_up[7d]))
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: 'The cluster {{ $labels.job }} has no leader'
      - alert: ConductorDown
        # The operator chooses the job's name, so a conductor is any target that has served op_conductor_up.
        expr: >-
          (up == 0 and on (job, instance) last_over_time(op_conductor_up[7d]))
          or op_conductor_up == 0
          or absent(last_over_time(op_conductor_up[7d]))
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'A conductor is not up: {{ $labels.instance }}'
      - alert: SequencerUnhealthy
        expr: op_conductor_healthy == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The sequencer of {{ $labels.instance }} is not healthy'
      - alert: AdviceCheckFails
        expr: op_conductor_health_check_ok == 0 and ignoring (check) op_conductor_healthy == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The check {{ $labels.check }} fails on {{ $labels.instance }}, whose sequencer still counts as healthy'
      - alert: PluginFails
        expr: op_conductor_instance_failing == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'The plugin {{ $labels.plugin }} on {{ $labels.instance }} is missing, crashes, hangs or cannot deliver its events'
      - alert: ObserverLosesEvents
        expr: increase(op_conductor_observer_events_total{result="lost"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'The observer {{ $labels.observer }} on {{ $labels.instance }} has missed events'
      - alert: SequencerStartWedged
        expr: op_conductor_start_wedged == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} leads and cannot start its sequencer'
      - alert: ConductorPausedForLong
        expr: op_conductor_paused == 1
        for: 1h
        labels: {severity: info}
        annotations:
          summary: '{{ $labels.instance }} has been paused for an hour'
      - alert: LeadershipOverridden
        expr: op_conductor_overridden == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Leadership is overridden at {{ $labels.instance }}'
      - alert: UnsafeHeadOld
        expr: min by (job) (op_conductor_unsafe_head_age_seconds) > 20
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'The newest unsafe block is older than 20 s on every member of {{ $labels.job }}'
      - alert: PeerUnknown
        expr: op_conductor_peer_rpc_known == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} gets no status from {{ $labels.peer }}'
      - alert: LeadershipCircles
        expr: sum by (job) (increase(op_conductor_leader_transfers_count[10m])) > 5
        labels: {severity: warning}
        annotations:
          summary: 'Leadership of {{ $labels.job }} was transferred more than 5 times in 10 minutes'
      - alert: CommitsSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, le) (rate(op_conductor_commit_duration_seconds_bucket[5m])))
          > clamp_max(0.5 / sum by (job) (rate(op_conductor_commit_duration_seconds_bucket{le="+Inf"}[5m])), 0.25)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'One commit in a hundred of {{ $labels.job }} takes more than 250 ms or half a block time'
      - alert: MemberUnreachable
        expr: op_conductor_raft_last_contact_seconds > 15 and on (job, instance) op_conductor_leader == 1
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: 'The leader {{ $labels.instance }} has no contact with {{ $labels.peer }}'
      - alert: ConductorNotReady
        expr: op_conductor_ready == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is not ready; run conductorctl status'
      - alert: PausedLeaderNotSequencing
        expr: op_conductor_leader == 1 and op_conductor_paused == 1 and op_conductor_active == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'The leader {{ $labels.instance }} is paused and produces no blocks; run conductorctl resume --all'
      - alert: NoStandby
        expr: count by (job) (op_conductor_leader == 0) unless count by (job) (op_conductor_leader == 0 and op_conductor_paused == 0 and op_conductor_healthy == 1 unless op_conductor_witness == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Every follower of {{ $labels.job }} is paused, unhealthy or a witness, so none can take over'
      - alert: WitnessLeads
        expr: op_conductor_leader == 1 and op_conductor_witness == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: 'The witness {{ $labels.instance }} leads, and no member with a node takes over'
      - alert: BlocksNotStored
        expr: op_conductor_unstored_publishing == 1
        labels: {severity: critical}
        annotations:
          summary: 'The node of {{ $labels.instance }} publishes blocks without storing them; restart the node'
      - alert: ReplicatedHeadLost
        expr: op_conductor_stranded == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: 'No node has the replicated head, and the leader {{ $labels.instance }} cannot go on; run conductorctl status'
      - alert: PayloadLayoutUnknown
        expr: increase(op_conductor_payload_checks_total{result="unknown_layout"}[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot decode a block; after a hard fork, make the nodes commit in JSON, or upgrade conductord'
      - alert: BlockHashWrong
        expr: increase(op_conductor_payload_checks_total{result="wrong_hash"}[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has found a block with a wrong hash, which may stop a failover; run conductorctl status'
      - alert: ChainReorganised
        # The counter has the cause, and the gauge gives the alert its value.
        expr: >-
          op_conductor_reorganisation_depth + on (job, instance) group_right ()
          0 * (increase(op_conductor_reorganisations_total[10m]) > 0)
        labels: {severity: warning}
        annotations:
          summary: 'L1 has {{ $labels.cause }} stored blocks, and {{ $labels.instance }} has given up {{ $value }} of them; run conductorctl log'
      - alert: StorageAlmostFull
        expr: op_conductor_storage_free_bytes < 0.1 * op_conductor_storage_log_bytes or op_conductor_storage_free_bytes < 16 * 2^20
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The volume of the Raft log of {{ $labels.instance }} is almost full'
      - alert: LeaderForwardsNothing
        expr: rate(op_conductor_ws_messages_total{result="forwarded"}[2m]) == 0 and on (job, instance) (op_conductor_leader == 1 or op_conductor_overridden == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The leader {{ $labels.instance }} forwards no flashblocks'
      # A certificate with a short life is renewed late, so both limits are also a part of its lifetime.
      - alert: CertificateExpiresSoon
        expr: >-
          op_conductor_tls_certificate_expiry_timestamp_seconds - time() < 30 * 86400
          unless op_conductor_tls_certificate_expiry_timestamp_seconds - time() >= op_conductor_tls_certificate_lifetime_seconds / 4
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires soon; renew it'
      - alert: CertificateStopsMember
        expr: >-
          (op_conductor_tls_certificate_expiry_timestamp_seconds - time() < 7 * 86400
          unless op_conductor_tls_certificate_expiry_timestamp_seconds - time() >= op_conductor_tls_certificate_lifetime_seconds / 10)
          and on (job, instance) op_conductor_lock_mode{option="tls.mode", mode="require"}
        labels: {severity: critical}
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of {{ $labels.instance }} is about to expire, and the member then loses its cluster'
      - alert: ReloadRefused
        expr: op_conductor_reload_refused == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has refused a reload or renewed files; run conductorctl status'
      - alert: RestartPending
        expr: op_conductor_restart_pending == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'A change on {{ $labels.instance }} waits for a restart; run conductorctl status'
      - alert: LockModesDiffer
        expr: count by (job, option) (count by (job, option, mode) (op_conductor_lock_mode)) > 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The members of {{ $labels.job }} differ in {{ $labels.option }}; run conductorctl doctor'
