# Prometheus alerts. The members of one cluster share one job, and no other cluster is in that job.
# The thresholds suit block times up to 2 s and the default limits.
# Rules that must fire when all conductors are down start from the jobs that have had a conductord in the last 7 days.
# Without a stale marker, Prometheus shows an ended series for 5 minutes. Markers are lost with an agent's host, in a
# restart, in remote write and in federation. So scrape at least every 15 s, and keep to this in a new rule:
# - Read a gauge as `last_over_time(GAUGE[30s])`. Put `GAUGE and` before it if a marker should count at once.
# - Read a recorded series as `RECORD == 1`. Its last line writes a 0 when it ends.
# The annotation `manual` names a section of the manual. The package has the pages of docs/ in /usr/share/doc/conductord.
# Prometheus evaluates a group in order, and later rules read the results of earlier ones. So keep them in one group.
groups:
  - name: conductord
    # Without this, Prometheus evaluates once a minute. Each `for` is longer than a scrape interval, so that no single scrape fires an alert.
    interval: 5s
    rules:
      # The operator chooses the job's name, so a conductor is any target that has served op_conductor_up. op-conductor
      # serves that too, but not op_conductor_leader. Targets that have left the job count only if it has no others.
      - record: instance:op_conductor_target:group
        expr: >-
          (group without () (up and on (job, instance) last_over_time(op_conductor_up[7d]))
          or on (job) group without () (last_over_time(op_conductor_leader[7d])))
          and on (job) last_over_time(op_conductor_leader[7d])
      # One series for each cluster, with those of these labels that all its targets share. PromQL can copy only labels
      # that it names. To keep another one, replace a name that you do not use in the whole file.
      - record: cluster:op_conductor_labels:group
        expr: >-
          group by (job) (instance:op_conductor_target:group)
          * on (job) group_left (namespace) (group by (job, namespace) (instance:op_conductor_target:group)
          and on (job) count by (job) (group by (job, namespace) (instance:op_conductor_target:group)) == 1 or on (job) group by (job) (instance:op_conductor_target:group))
          * on (job) group_left (cluster) (group by (job, cluster) (instance:op_conductor_target:group)
          and on (job) count by (job) (group by (job, cluster) (instance:op_conductor_target:group)) == 1 or on (job) group by (job) (instance:op_conductor_target:group))
          * on (job) group_left (env) (group by (job, env) (instance:op_conductor_target:group)
          and on (job) count by (job) (group by (job, env) (instance:op_conductor_target:group)) == 1 or on (job) group by (job) (instance:op_conductor_target:group))
          * on (job) group_left (environment) (group by (job, environment) (instance:op_conductor_target:group)
          and on (job) count by (job) (group by (job, environment) (instance:op_conductor_target:group)) == 1 or on (job) group by (job) (instance:op_conductor_target:group))
          * on (job) group_left (team) (group by (job, team) (instance:op_conductor_target:group)
          and on (job) count by (job) (group by (job, team) (instance:op_conductor_target:group)) == 1 or on (job) group by (job) (instance:op_conductor_target:group))
          * on (job) group_left (network) (group by (job, network) (instance:op_conductor_target:group)
          and on (job) count by (job) (group by (job, network) (instance:op_conductor_target:group)) == 1 or on (job) group by (job) (instance:op_conductor_target:group))
          * on (job) group_left (chain) (group by (job, chain) (instance:op_conductor_target:group)
          and on (job) count by (job) (group by (job, chain) (instance:op_conductor_target:group)) == 1 or on (job) group by (job) (instance:op_conductor_target:group))
          or 0 * (cluster:op_conductor_labels:group == 1)
      # An op-conductor does not say whether it leads or sequences. Beside one, the members' diagnosis reports a halt.
      - record: cluster:op_conductor_mixed:group
        expr: >-
          group by (job) (op_conductor_up and last_over_time(op_conductor_up[30s])
          unless on (job, instance) (op_conductor_leader and last_over_time(op_conductor_leader[30s])))
          or 0 * (cluster:op_conductor_mixed:group == 1)
      - record: cluster:op_conductor_raft_term:max
        expr: max by (job) (last_over_time(op_conductor_raft_term[30s]))
      # A diagnosis and its problems also end when a later scrape lacks them. The `offset` lets all of that scrape arrive.
      - record: instance:op_conductor_diagnosis_complete:group
        expr: >-
          group by (job, instance) (op_conductor_diagnosis{state="complete"} and last_over_time(op_conductor_diagnosis[30s])
          unless timestamp(op_conductor_diagnosis) < ignoring (state) group_left () timestamp(op_conductor_up offset 5s))
          or 0 * (instance:op_conductor_diagnosis_complete:group == 1)
      - record: instance:op_conductor_problem:group
        expr: >-
          group by (job, instance, code, severity, member) (op_conductor_problem and last_over_time(op_conductor_problem[30s])
          unless timestamp(op_conductor_problem) < ignoring (code, severity, member) group_left () timestamp(op_conductor_up offset 5s))
          or 0 * (instance:op_conductor_problem:group == 1)
      # A member that is cut off sees a lost majority. So if any member reaches a leader, only such members count.
      - record: cluster:op_conductor_problem:max
        expr: >-
          max by (job, code, severity, member) (
          instance:op_conductor_problem:group == 1 and on (job, instance) instance:op_conductor_diagnosis_complete:group == 1
          or instance:op_conductor_problem:group == 1 unless on (job) instance:op_conductor_diagnosis_complete:group == 1)
          or 0 * (cluster:op_conductor_problem:max == 1)
      # A head that is reset, or that a member finds again after its start, is no higher than before.
      - record: cluster:op_conductor_head_rises:group
        expr: >-
          group by (job) (max by (job) (last_over_time(op_conductor_unsafe_head_number{source="raft"}[30s]))
          > (max by (job) (max_over_time(op_conductor_unsafe_head_number{source="raft"}[5m] offset 15s)) > 0))
          or 0 * (cluster:op_conductor_head_rises:group == 1)
      # Each follower sees the blocks, so they show a working leader that cannot be scraped. A diagnosed halt is more recent.
      - record: cluster:op_conductor_blocks_come:group
        expr: >-
          cluster:op_conductor_head_rises:group == 1
          unless on (job) cluster:op_conductor_problem:max{code=~"no_quorum|no_leader|no_sequencer|chain_stalled"} == 1
          or 0 * (cluster:op_conductor_blocks_come:group == 1)
      # Members in a crash loop look sound in some scrapes. So a page for a halt stays until a head, also that of a node
      # under an override, has risen from one scrape to the next, and is higher than before.
      - record: cluster:op_conductor_halt_goes_on:group
        expr: >-
          group by (job, alert) (label_replace(last_over_time(ALERTS{alertstate="firing", alertname=~"NoLeader|NoActiveSequencer|UnsafeHeadOld"}[30s]), "alert", "$1", "alertname", "(.*)"))
          and on (job) last_over_time(op_conductor_unsafe_head_number[5m])
          unless on (job) (0 < idelta(op_conductor_unsafe_head_number[45s]) < last_over_time(op_conductor_unsafe_head_number[30s])
          and last_over_time(op_conductor_unsafe_head_number[30s]) > on (job, source) group_left () max by (job, source) (max_over_time(op_conductor_unsafe_head_number[5m] offset 30s)))
          or 0 * (cluster:op_conductor_halt_goes_on:group == 1)
      # The member behind each target, also while that is down. Its address stands in for an unknown id.
      - record: instance:op_conductor_member_info:last
        expr: >-
          topk by (job, instance) (1, max by (job, instance, member) (
          last_over_time(op_conductor_member_info[30s]) or on (job, instance) last_over_time(op_conductor_member_info[7d])
          or on (job, instance) label_replace(instance:op_conductor_target:group, "member", "$1", "instance", "(.*)")))
          or 0 * (instance:op_conductor_member_info:last == 1)
      - record: member:op_conductor_maintenance:max
        expr: >-
          group by (job, member) (last_over_time(op_conductor_maintenance[30s]))
          or 0 * (member:op_conductor_maintenance:max == 1)
      - record: instance:op_conductor_maintenance:max
        expr: >-
          instance:op_conductor_member_info:last == 1 and on (job, member) member:op_conductor_maintenance:max == 1
          or 0 * (instance:op_conductor_maintenance:max == 1)
      - record: peer:op_conductor_maintenance:max
        expr: >-
          max by (job, peer) (label_replace(member:op_conductor_maintenance:max == 1, "peer", "$1", "member", "(.*)"))
          or 0 * (peer:op_conductor_maintenance:max == 1)

      # The last factor of an expression is 1, and adds the member's id or the cluster's labels.
      - alert: NoActiveSequencer
        # After its start, Prometheus has not yet scraped every member. The `offset` lets this alert and NoLeader wait for that.
        expr: >-
          cluster:op_conductor_labels:group == 1 and on (job) cluster:op_conductor_labels:group offset 15s
          unless on (job) (op_conductor_active == 1 and last_over_time(op_conductor_active[30s]))
          unless on (job) cluster:op_conductor_mixed:group == 1 unless on (job) cluster:op_conductor_blocks_come:group == 1
          or cluster:op_conductor_labels:group == 1 and on (job) cluster:op_conductor_halt_goes_on:group{alert=~"NoLeader|NoActiveSequencer"} == 1
          or absent(last_over_time(op_conductor_up[7d]))
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'No sequencer of the cluster {{ $labels.job }} produces blocks'
          manual: 'docs/recovery.md#the-leader-does-not-start-its-sequencer'
      - alert: TwoActiveSequencers
        expr: >-
          (sum by (job) (max by (job, instance) (op_conductor_active and last_over_time(op_conductor_active[30s]))) > 1)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) (cluster:op_conductor_labels:group == 1)
        # The last values of a dead leader count for up to 30 s, and its clock may be ahead.
        for: 35s
        labels: {severity: critical}
        annotations:
          summary: 'Two conductors of {{ $labels.job }} report an active sequencer'
          manual: 'docs/troubleshooting.md#two-sequencers-are-active'
      - alert: NoLeader
        expr: >-
          cluster:op_conductor_labels:group == 1 and on (job) cluster:op_conductor_labels:group offset 15s
          unless on (job) (op_conductor_leader == 1 and last_over_time(op_conductor_leader[30s])) unless on (job) cluster:op_conductor_mixed:group == 1
          unless on (job) cluster:op_conductor_blocks_come:group == 1 unless on (job) instance:op_conductor_diagnosis_complete:group == 1
          or absent(last_over_time(op_conductor_up[7d]))
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'The cluster {{ $labels.job }} has no leader'
          manual: 'docs/recovery.md#a-partition'
      - alert: ConductorDown
        expr: >-
          ((up == 0 or up unless last_over_time(up[30s]) or on (job, instance) last_over_time(op_conductor_up[30s]) == 0)
          unless on (job, instance) instance:op_conductor_maintenance:max == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
          or absent(last_over_time(op_conductor_up[7d]))
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'A conductor is not up: {{ $labels.member }}'
          manual: 'docs/troubleshooting.md#the-daemon-does-not-start'
      - alert: SequencerUnhealthy
        expr: >-
          (last_over_time(op_conductor_healthy[30s]) == 0 unless on (job, instance) instance:op_conductor_maintenance:max == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The sequencer of {{ $labels.member }} is not healthy'
          manual: 'docs/troubleshooting.md#health-errors'
      - alert: AdviceCheckFails
        expr: >-
          (last_over_time(op_conductor_health_check_ok[30s]) == 0 and ignoring (check) last_over_time(op_conductor_healthy[30s]) == 1
          unless on (job, instance) instance:op_conductor_maintenance:max == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The check {{ $labels.check }} fails on {{ $labels.member }}, whose sequencer still counts as healthy'
          manual: 'docs/troubleshooting.md#a-plugin-or-a-check-fails'
      - alert: PluginFails
        expr: >-
          (last_over_time(op_conductor_instance_failing[30s]) == 1 unless on (job, instance) instance:op_conductor_maintenance:max == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'The plugin {{ $labels.plugin }} on {{ $labels.member }} is missing, cannot start, crashes, hangs or cannot deliver its events'
          manual: 'docs/troubleshooting.md#a-plugin-or-a-check-fails'
      - alert: ObserverLosesEvents
        expr: >-
          (increase(op_conductor_observer_events_total{result="lost"}[15m]) > 0)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        labels: {severity: warning}
        annotations:
          summary: 'The observer {{ $labels.observer }} on {{ $labels.member }} has missed events'
          manual: 'docs/troubleshooting.md#a-plugin-or-a-check-fails'
      - alert: SequencerStartWedged
        expr: >-
          (last_over_time(op_conductor_start_wedged[30s]) == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.member }} leads and cannot start its sequencer'
          manual: 'docs/recovery.md#the-leader-does-not-start-its-sequencer'
      - alert: ConductorPausedForLong
        expr: >-
          (last_over_time(op_conductor_paused[30s]) == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 1h
        labels: {severity: info}
        annotations:
          summary: '{{ $labels.member }} has been paused for an hour'
          manual: 'docs/everyday.md#pause-and-resume'
      - alert: LeadershipOverridden
        expr: >-
          (last_over_time(op_conductor_overridden[30s]) == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Leadership is overridden at {{ $labels.member }}'
          manual: 'docs/recovery.md#when-the-others-are-back'
      - alert: UnsafeHeadOld
        # Only the bundled check reports the age. The problems need no plugin, and they count as one here, because
        # their code and member change while the members take turns on a stopped chain.
        expr: >-
          ((min by (job) (last_over_time(op_conductor_unsafe_head_age_seconds[30s])) > 15
          or max by (job) (cluster:op_conductor_problem:max{code=~"no_leader|no_sequencer|chain_stalled"} == 1)
          unless on (job) cluster:op_conductor_head_rises:group == 1
          or max by (job) (cluster:op_conductor_halt_goes_on:group{alert="UnsafeHeadOld"} == 1))
          unless on (job) last_over_time(ALERTS{alertstate="firing", alertname=~"NoLeader|NoActiveSequencer"}[30s]))
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) (cluster:op_conductor_labels:group == 1)
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'No member of {{ $labels.job }} has had a new unsafe block for more than 20 s; run conductorctl status'
          manual: 'docs/troubleshooting.md#no-new-blocks-come'
      - alert: PeerUnknown
        expr: >-
          (last_over_time(op_conductor_peer_rpc_known[30s]) == 0 unless on (job, peer) peer:op_conductor_maintenance:max == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} gets no status from {{ $labels.peer }}'
          manual: 'docs/troubleshooting.md#a-member-cannot-reach-another'
      - alert: LeadershipCircles
        expr: >-
          (sum by (job) (increase(op_conductor_leader_transfers_count[10m])) > 5 or changes(cluster:op_conductor_raft_term:max[10m]) > 5)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) (cluster:op_conductor_labels:group == 1)
        labels: {severity: warning}
        annotations:
          summary: 'Leadership of {{ $labels.job }} has moved more than 5 times in 10 minutes'
          manual: 'docs/failover.md#why-did-leadership-move'
      - alert: CommitsSlow
        expr: >-
          (histogram_quantile(0.99, sum by (job, le) (rate(op_conductor_commit_duration_seconds_bucket[5m])))
          > clamp_max(0.5 / sum by (job) (rate(op_conductor_commit_duration_seconds_bucket{le="+Inf"}[5m])), 0.25))
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) (cluster:op_conductor_labels:group == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'One commit in a hundred of {{ $labels.job }} takes more than 250 ms or half a block time'
          manual: 'docs/limits.md#slow-disks-and-long-links'
      - alert: MemberUnreachable
        expr: >-
          (last_over_time(op_conductor_raft_last_contact_seconds[30s]) > 15 and on (job, instance) last_over_time(op_conductor_leader[30s]) == 1
          unless on (job, peer) peer:op_conductor_maintenance:max == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: 'The leader {{ $labels.member }} has no contact with {{ $labels.peer }}'
          manual: 'docs/troubleshooting.md#a-member-cannot-reach-another'
      - alert: ConductorNotReady
        expr: >-
          (last_over_time(op_conductor_ready[30s]) == 0 unless on (job, instance) instance:op_conductor_maintenance:max == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} is not ready; run conductorctl status'
          manual: 'docs/troubleshooting.md#a-member-is-not-ready'
      - alert: PausedLeaderNotSequencing
        expr: >-
          (op_conductor_leader == 1 and op_conductor_paused == 1 and op_conductor_active == 0 and last_over_time(op_conductor_leader[30s]))
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'The leader {{ $labels.member }} is paused and produces no blocks; run conductorctl resume --all'
          manual: 'docs/troubleshooting.md#the-leader-is-paused'
      - alert: NoStandby
        expr: >-
          (count by (job) (last_over_time(op_conductor_leader[30s]) == 0)
          unless count by (job) (last_over_time(op_conductor_leader[30s]) == 0 and last_over_time(op_conductor_paused[30s]) == 0 and last_over_time(op_conductor_healthy[30s]) == 1
          unless last_over_time(op_conductor_witness[30s]) == 1 unless last_over_time(op_conductor_can_lead[30s]) == 0) unless cluster:op_conductor_mixed:group == 1)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) (cluster:op_conductor_labels:group == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Every follower of {{ $labels.job }} is paused, unhealthy, stuck or a witness, so none can take over'
          manual: 'docs/troubleshooting.md#no-member-can-take-over'
      - alert: WitnessLeads
        expr: >-
          (op_conductor_leader == 1 and op_conductor_witness == 1 and last_over_time(op_conductor_leader[30s]))
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'The witness {{ $labels.member }} leads, and no member with a node takes over'
          manual: 'docs/troubleshooting.md#no-member-can-take-over'
      - alert: BlocksNotStored
        expr: >-
          (last_over_time(op_conductor_unstored_publishing[30s]) == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        labels: {severity: critical}
        annotations:
          summary: 'The node of {{ $labels.member }} publishes blocks without storing them; restart the node'
          manual: 'docs/troubleshooting.md#blocks-are-not-stored'
      - alert: BlocksNotPublished
        # It fires before the cluster replaces such a leader, because that member's signer still needs a repair.
        expr: >-
          (cluster:op_conductor_problem:max{code="blocks_unpublished"} == 1)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) (cluster:op_conductor_labels:group == 1)
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'The blocks of {{ $labels.member }} reach no other node of {{ $labels.job }}; run conductorctl status'
          manual: 'docs/troubleshooting.md#blocks-reach-no-other-node'
      - alert: ReplicatedHeadLost
        expr: >-
          (op_conductor_stranded == 1 and last_over_time(op_conductor_stranded[30s]))
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'No node has the replicated head, and the leader {{ $labels.member }} cannot continue; run conductorctl status'
          manual: 'docs/recovery.md#no-node-has-the-replicated-head'
      - alert: PayloadLayoutUnknown
        expr: >-
          (increase(op_conductor_payload_checks_total{result="unknown_layout"}[15m]) > 0)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.member }} cannot decode a block; after a hard fork, make the nodes commit in JSON, or upgrade conductord'
          manual: 'docs/upgrade.md#before-a-hard-fork'
      - alert: BlockHashWrong
        expr: >-
          (increase(op_conductor_payload_checks_total{result="wrong_hash"}[15m]) > 0)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.member }} has found a block with a wrong hash, which may stop a failover; run conductorctl status'
          manual: 'docs/upgrade.md#before-a-hard-fork'
      - alert: ChainReorganised
        # The counter has the cause, and the gauge gives the alert its value.
        expr: >-
          (last_over_time(op_conductor_reorganisation_depth[30s]) + on (job, instance) group_right ()
          0 * (increase(op_conductor_reorganisations_total[10m]) > 0))
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        labels: {severity: warning}
        annotations:
          summary: 'L1 has {{ $labels.cause }} stored blocks, and {{ $labels.member }} has given up {{ $value }} of them; run conductorctl log'
          manual: 'docs/recovery.md#a-reorganisation-of-l1'
      - alert: StorageAlmostFull
        expr: >-
          (last_over_time(op_conductor_storage_free_bytes[30s]) < 0.1 * last_over_time(op_conductor_storage_log_bytes[30s]) or last_over_time(op_conductor_storage_free_bytes[30s]) < 16 * 2^20)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The volume of the Raft log of {{ $labels.member }} is almost full'
          manual: 'docs/recovery.md#disk'
      - alert: LeaderForwardsNothing
        expr: >-
          (rate(op_conductor_ws_messages_total{result="forwarded"}[2m]) == 0 and on (job, instance) (last_over_time(op_conductor_leader[30s]) == 1 or last_over_time(op_conductor_overridden[30s]) == 1))
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The leader {{ $labels.member }} forwards no flashblocks'
          manual: 'docs/troubleshooting.md#the-leader-forwards-no-flashblocks'
      # A certificate with a short life is renewed late, so both limits are also a part of its lifetime.
      - alert: CertificateExpiresSoon
        expr: >-
          (last_over_time(op_conductor_tls_certificate_expiry_timestamp_seconds[30s]) - time() < 30 * 86400
          unless last_over_time(op_conductor_tls_certificate_expiry_timestamp_seconds[30s]) - time() >= last_over_time(op_conductor_tls_certificate_lifetime_seconds[30s]) / 4)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of {{ $labels.member }} expires soon; renew it'
          manual: 'docs/security.md#renew-a-certificate'
      - alert: CertificateStopsMember
        expr: >-
          ((last_over_time(op_conductor_tls_certificate_expiry_timestamp_seconds[30s]) - time() < 7 * 86400
          unless last_over_time(op_conductor_tls_certificate_expiry_timestamp_seconds[30s]) - time() >= last_over_time(op_conductor_tls_certificate_lifetime_seconds[30s]) / 10)
          and on (job, instance) last_over_time(op_conductor_lock_mode{option="tls.mode", mode="require"}[30s]))
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        labels: {severity: critical}
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of {{ $labels.member }} is about to expire, and the member then loses its cluster'
          manual: 'docs/security.md#renew-a-certificate'
      - alert: ReloadRefused
        expr: >-
          (last_over_time(op_conductor_reload_refused[30s]) == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} has refused a reload or renewed files; run conductorctl status'
          manual: 'docs/troubleshooting.md#a-reload-is-refused'
      - alert: RestartPending
        expr: >-
          (last_over_time(op_conductor_restart_pending[30s]) == 1)
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'A change on {{ $labels.member }} waits for a restart; run conductorctl status'
          manual: 'docs/everyday.md#rolling-restart'
      - alert: LockModesDiffer
        expr: >-
          (count by (job, option) (count by (job, option, mode) (last_over_time(op_conductor_lock_mode[30s]))) > 1)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) (cluster:op_conductor_labels:group == 1)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The members of {{ $labels.job }} differ in {{ $labels.option }}; run conductorctl doctor'
          manual: 'docs/security.md#require-and-enforce'
      - alert: DiagnosisOutdated
        expr: >-
          (last_over_time(op_conductor_diagnosis{state="outdated"}[30s]))
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} no longer diagnoses its cluster; its host may be overloaded'
          manual: 'docs/troubleshooting.md#the-diagnosis-is-outdated'

      # The last two alerts take every problem of `conductorctl status` that no alert above has taken. Each line with
      # `unless` pairs problems with the alerts that say the same. It holds only while such an alert is active.
      - alert: CriticalProblem
        # It waits longer than the alerts that it yields to, and only those that fire count.
        expr: >-
          (cluster:op_conductor_problem:max{severity="critical", code!~"no_leader|no_sequencer|chain_stalled|blocks_unpublished"} == 1
          unless (cluster:op_conductor_problem:max{code=~"no_response|no_cluster|no_quorum|locked_out|vote_held|founder_displaced|sole_voter_waits|majority_moved"} and on (job) last_over_time(ALERTS{alertstate="firing", alertname="NoLeader"}[30s]))
          unless (cluster:op_conductor_problem:max{code=~"leader_paused|all_paused|other_sequencer|override_held|node_stuck|head_lost"} and on (job) last_over_time(ALERTS{alertstate="firing", alertname=~"NoActiveSequencer|UnsafeHeadOld|ReplicatedHeadLost"}[30s]))
          unless (cluster:op_conductor_problem:max{code="two_sequencers"} and on (job) last_over_time(ALERTS{alertstate="firing", alertname="TwoActiveSequencers"}[30s]))
          unless (cluster:op_conductor_problem:max{code="unstored_blocks"} and on (job) last_over_time(ALERTS{alertstate="firing", alertname="BlocksNotStored"}[30s]))
          unless (cluster:op_conductor_problem:max{code="unknown_layout"} and on (job) last_over_time(ALERTS{alertstate="firing", alertname="PayloadLayoutUnknown"}[30s]))
          unless (cluster:op_conductor_problem:max{code="wrong_hash"} and on (job) last_over_time(ALERTS{alertstate="firing", alertname="BlockHashWrong"}[30s]))
          unless (cluster:op_conductor_problem:max{code="certificate_expired"} and on (job) last_over_time(ALERTS{alertstate="firing", alertname="CertificateStopsMember"}[30s])))
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) (cluster:op_conductor_labels:group == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The cluster {{ $labels.job }} has the critical problem {{ $labels.code }}{{ with $labels.member }} on {{ . }}{{ end }}; run conductorctl status'
          manual: 'docs/troubleshooting.md#problems'
      - record: member:op_conductor_alerts:max
        expr: >-
          max by (job, alertname, member) (
          group by (job, instance, alertname) (last_over_time(ALERTS{alertname!="MemberUnreachable", code=""}[30s]))
          * on (job, instance) group_left (member) (instance:op_conductor_member_info:last == 1)
          or label_replace(last_over_time(ALERTS{alertname="MemberUnreachable"}[30s]), "member", "$1", "peer", "(.*)"))
          or 0 * (member:op_conductor_alerts:max == 1)
      - alert: ClusterWarning
        # A pending alert counts too, because some of them wait for minutes on purpose.
        expr: >-
          (cluster:op_conductor_problem:max{severity="warning"} == 1
          unless on (job, member) member:op_conductor_maintenance:max == 1
          unless (cluster:op_conductor_problem:max{code=~"unreachable|leader_unreachable|no_address|cut_off"} and on (job, member) member:op_conductor_alerts:max{alertname=~"ConductorDown|MemberUnreachable"} == 1)
          unless (cluster:op_conductor_problem:max{code="peer_unknown"} and on (job, member) member:op_conductor_alerts:max{alertname="PeerUnknown"} == 1)
          unless (cluster:op_conductor_problem:max{code="not_ready"} and on (job, member) member:op_conductor_alerts:max{alertname="ConductorNotReady"} == 1)
          unless (cluster:op_conductor_problem:max{code=~"unhealthy|node_silent"} and on (job, member) member:op_conductor_alerts:max{alertname="SequencerUnhealthy"} == 1)
          unless (cluster:op_conductor_problem:max{code="advice_failing"} and on (job, member) member:op_conductor_alerts:max{alertname="AdviceCheckFails"} == 1)
          unless (cluster:op_conductor_problem:max{code=~"plugin_crashed|plugin_missing|observer_failing"} and on (job, member) member:op_conductor_alerts:max{alertname="PluginFails"} == 1)
          unless (cluster:op_conductor_problem:max{code="overridden"} and on (job, member) member:op_conductor_alerts:max{alertname="LeadershipOverridden"} == 1)
          unless (cluster:op_conductor_problem:max{code="reload_refused"} and on (job, member) member:op_conductor_alerts:max{alertname="ReloadRefused"} == 1)
          unless (cluster:op_conductor_problem:max{code="restart_pending"} and on (job, member) member:op_conductor_alerts:max{alertname="RestartPending"} == 1)
          unless (cluster:op_conductor_problem:max{code="relay_without_builder"} and on (job, member) member:op_conductor_alerts:max{alertname="LeaderForwardsNothing"} == 1)
          unless (cluster:op_conductor_problem:max{code="disk_full"} and on (job, member) member:op_conductor_alerts:max{alertname="StorageAlmostFull"} == 1)
          unless (cluster:op_conductor_problem:max{code="leader_flaps"} and on (job) last_over_time(ALERTS{alertname="LeadershipCircles"}[30s]))
          unless (cluster:op_conductor_problem:max{code="all_paused"} and on (job) last_over_time(ALERTS{alertname="NoStandby"}[30s]))
          unless (cluster:op_conductor_problem:max{code=~"certificate_expired|certificate_expiring"} and on (job) last_over_time(ALERTS{alertname="CertificateExpiresSoon"}[30s])))
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) (cluster:op_conductor_labels:group == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The cluster {{ $labels.job }} has the problem {{ $labels.code }}{{ with $labels.member }} on {{ . }}{{ end }}; run conductorctl status'
          manual: 'docs/troubleshooting.md#problems'
