# Prometheus alerts. The members of one cluster share one job, and no other cluster is in that job.
# The thresholds suit block times up to 2 s and the default limits.
# A failed scrape removes all series of its target. Rules that must fire when all conductors are down therefore
# start from the jobs that have had a conductord in the last 7 days. Scrape at least every 15 s.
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
      # An op-conductor does not say whether it leads or sequences. Beside one, the members' diagnosis reports a halt.
      - record: cluster:op_conductor_mixed:group
        expr: group by (job) (op_conductor_up unless on (job, instance) op_conductor_leader)
      - record: cluster:op_conductor_raft_term:max
        expr: max by (job) (op_conductor_raft_term)
      # A member that is cut off sees a lost majority. So if any member reaches a leader, only such members count.
      - record: cluster:op_conductor_problem:max
        expr: >-
          max by (job, code, severity, member) (
          op_conductor_problem and on (job, instance) op_conductor_diagnosis{state="complete"}
          or op_conductor_problem unless on (job) op_conductor_diagnosis{state="complete"})
      # Each follower sees the blocks, so they show a working leader that cannot be scraped. A reset of the head is no block,
      # so a diagnosed halt takes precedence.
      - record: cluster:op_conductor_blocks_come:group
        expr: >-
          group by (job) (max by (job) (op_conductor_unsafe_head_number{source="raft"}) > max by (job) (op_conductor_unsafe_head_number{source="raft"} offset 15s))
          unless on (job) cluster:op_conductor_problem:max{code=~"no_quorum|no_leader|no_sequencer|chain_stalled"}
      # The member behind each target, also while that is down. Its address stands in for an unknown id.
      - record: instance:op_conductor_member_info:last
        expr: >-
          topk by (job, instance) (1, max by (job, instance, member) (
          op_conductor_member_info or on (job, instance) last_over_time(op_conductor_member_info[7d])
          or on (job, instance) label_replace(instance:op_conductor_target:group, "member", "$1", "instance", "(.*)")))
      - record: member:op_conductor_maintenance:max
        expr: max by (job, member) (op_conductor_maintenance)
      - record: instance:op_conductor_maintenance:max
        expr: instance:op_conductor_member_info:last and on (job, member) member:op_conductor_maintenance:max
      - record: peer:op_conductor_maintenance:max
        expr: max by (job, peer) (label_replace(member:op_conductor_maintenance:max, "peer", "$1", "member", "(.*)"))

      # The last factor of an expression is 1, and adds the member's id or the cluster's labels.
      - alert: NoActiveSequencer
        # After its start, Prometheus has not yet scraped every member. The `offset` lets this alert and NoLeader wait for that.
        expr: >-
          cluster:op_conductor_labels:group and on (job) cluster:op_conductor_labels:group offset 15s
          unless on (job) op_conductor_active == 1 unless on (job) cluster:op_conductor_mixed:group
          unless on (job) cluster:op_conductor_blocks_come:group
          or absent(last_over_time(op_conductor_up[7d]))
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'No sequencer of the cluster {{ $labels.job }} produces blocks'
          manual: 'docs/recovery.md#the-leader-does-not-start-its-sequencer'
      - alert: TwoActiveSequencers
        expr: >-
          (sum by (job) (max by (job, instance) (op_conductor_active)) > 1)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) cluster:op_conductor_labels:group
        # The last values of a dead leader stay until its next scrape has timed out, which takes up to 25 s.
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'Two conductors of {{ $labels.job }} report an active sequencer'
          manual: 'docs/troubleshooting.md#two-sequencers-are-active'
      - alert: NoLeader
        expr: >-
          cluster:op_conductor_labels:group and on (job) cluster:op_conductor_labels:group offset 15s
          unless on (job) op_conductor_leader == 1 unless on (job) cluster:op_conductor_mixed:group
          unless on (job) cluster:op_conductor_blocks_come:group unless on (job) op_conductor_diagnosis{state="complete"}
          or absent(last_over_time(op_conductor_up[7d]))
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'The cluster {{ $labels.job }} has no leader'
          manual: 'docs/recovery.md#a-partition'
      - alert: ConductorDown
        expr: >-
          ((up == 0 or on (job, instance) op_conductor_up == 0)
          unless on (job, instance) instance:op_conductor_maintenance:max)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
          or absent(last_over_time(op_conductor_up[7d]))
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'A conductor is not up: {{ $labels.member }}'
          manual: 'docs/troubleshooting.md#the-daemon-does-not-start'
      - alert: SequencerUnhealthy
        expr: >-
          (op_conductor_healthy == 0 unless on (job, instance) instance:op_conductor_maintenance:max)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The sequencer of {{ $labels.member }} is not healthy'
          manual: 'docs/troubleshooting.md#health-errors'
      - alert: AdviceCheckFails
        expr: >-
          (op_conductor_health_check_ok == 0 and ignoring (check) op_conductor_healthy == 1
          unless on (job, instance) instance:op_conductor_maintenance:max)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The check {{ $labels.check }} fails on {{ $labels.member }}, whose sequencer still counts as healthy'
          manual: 'docs/troubleshooting.md#a-plugin-or-a-check-fails'
      - alert: PluginFails
        expr: >-
          (op_conductor_instance_failing == 1 unless on (job, instance) instance:op_conductor_maintenance:max)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'The plugin {{ $labels.plugin }} on {{ $labels.member }} is missing, cannot start, crashes, hangs or cannot deliver its events'
          manual: 'docs/troubleshooting.md#a-plugin-or-a-check-fails'
      - alert: ObserverLosesEvents
        expr: >-
          (increase(op_conductor_observer_events_total{result="lost"}[15m]) > 0)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        labels: {severity: warning}
        annotations:
          summary: 'The observer {{ $labels.observer }} on {{ $labels.member }} has missed events'
          manual: 'docs/troubleshooting.md#a-plugin-or-a-check-fails'
      - alert: SequencerStartWedged
        expr: >-
          (op_conductor_start_wedged == 1)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.member }} leads and cannot start its sequencer'
          manual: 'docs/recovery.md#the-leader-does-not-start-its-sequencer'
      - alert: ConductorPausedForLong
        expr: >-
          (op_conductor_paused == 1)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 1h
        labels: {severity: info}
        annotations:
          summary: '{{ $labels.member }} has been paused for an hour'
          manual: 'docs/everyday.md#pause-and-resume'
      - alert: LeadershipOverridden
        expr: >-
          (op_conductor_overridden == 1)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Leadership is overridden at {{ $labels.member }}'
          manual: 'docs/recovery.md#when-the-others-are-back'
      - alert: UnsafeHeadOld
        # Only the bundled check reports the age. The problems need no plugin, and they count as one here, because
        # their code and member change while the members take turns on a stopped chain.
        expr: >-
          ((min by (job) (op_conductor_unsafe_head_age_seconds) > 15
          or max by (job) (cluster:op_conductor_problem:max{code=~"no_leader|no_sequencer|chain_stalled"}))
          unless on (job) ALERTS{alertstate="firing", alertname=~"NoLeader|NoActiveSequencer"})
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) cluster:op_conductor_labels:group
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'No member of {{ $labels.job }} has had a new unsafe block for more than 20 s; run conductorctl status'
          manual: 'docs/troubleshooting.md#no-new-blocks-come'
      - alert: PeerUnknown
        expr: >-
          (op_conductor_peer_rpc_known == 0 unless on (job, peer) peer:op_conductor_maintenance:max)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} gets no status from {{ $labels.peer }}'
          manual: 'docs/troubleshooting.md#a-member-cannot-reach-another'
      - alert: LeadershipCircles
        expr: >-
          (sum by (job) (increase(op_conductor_leader_transfers_count[10m])) > 5 or changes(cluster:op_conductor_raft_term:max[10m]) > 5)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) cluster:op_conductor_labels:group
        labels: {severity: warning}
        annotations:
          summary: 'Leadership of {{ $labels.job }} has moved more than 5 times in 10 minutes'
          manual: 'docs/failover.md#why-did-leadership-move'
      - alert: CommitsSlow
        expr: >-
          (histogram_quantile(0.99, sum by (job, le) (rate(op_conductor_commit_duration_seconds_bucket[5m])))
          > clamp_max(0.5 / sum by (job) (rate(op_conductor_commit_duration_seconds_bucket{le="+Inf"}[5m])), 0.25))
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) cluster:op_conductor_labels:group
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'One commit in a hundred of {{ $labels.job }} takes more than 250 ms or half a block time'
          manual: 'docs/limits.md#slow-disks-and-long-links'
      - alert: MemberUnreachable
        expr: >-
          (op_conductor_raft_last_contact_seconds > 15 and on (job, instance) op_conductor_leader == 1
          unless on (job, peer) peer:op_conductor_maintenance:max)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: 'The leader {{ $labels.member }} has no contact with {{ $labels.peer }}'
          manual: 'docs/troubleshooting.md#a-member-cannot-reach-another'
      - alert: ConductorNotReady
        expr: >-
          (op_conductor_ready == 0 unless on (job, instance) instance:op_conductor_maintenance:max)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} is not ready; run conductorctl status'
          manual: 'docs/troubleshooting.md#a-member-is-not-ready'
      - alert: PausedLeaderNotSequencing
        expr: >-
          (op_conductor_leader == 1 and op_conductor_paused == 1 and op_conductor_active == 0)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'The leader {{ $labels.member }} is paused and produces no blocks; run conductorctl resume --all'
          manual: 'docs/troubleshooting.md#the-leader-is-paused'
      - alert: NoStandby
        expr: >-
          (count by (job) (op_conductor_leader == 0)
          unless count by (job) (op_conductor_leader == 0 and op_conductor_paused == 0 and op_conductor_healthy == 1
          unless op_conductor_witness == 1 unless op_conductor_can_lead == 0) unless cluster:op_conductor_mixed:group)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) cluster:op_conductor_labels:group
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Every follower of {{ $labels.job }} is paused, unhealthy, stuck or a witness, so none can take over'
          manual: 'docs/troubleshooting.md#no-member-can-take-over'
      - alert: WitnessLeads
        expr: >-
          (op_conductor_leader == 1 and op_conductor_witness == 1)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'The witness {{ $labels.member }} leads, and no member with a node takes over'
          manual: 'docs/troubleshooting.md#no-member-can-take-over'
      - alert: BlocksNotStored
        expr: >-
          (op_conductor_unstored_publishing == 1)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        labels: {severity: critical}
        annotations:
          summary: 'The node of {{ $labels.member }} publishes blocks without storing them; restart the node'
          manual: 'docs/troubleshooting.md#blocks-are-not-stored'
      - alert: BlocksNotPublished
        # It fires before the cluster replaces such a leader, because that member's signer still needs a repair.
        expr: >-
          cluster:op_conductor_problem:max{code="blocks_unpublished"}
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) cluster:op_conductor_labels:group
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'The blocks of {{ $labels.member }} reach no other node of {{ $labels.job }}; run conductorctl status'
          manual: 'docs/troubleshooting.md#blocks-reach-no-other-node'
      - alert: ReplicatedHeadLost
        expr: >-
          (op_conductor_stranded == 1)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: 'No node has the replicated head, and the leader {{ $labels.member }} cannot continue; run conductorctl status'
          manual: 'docs/recovery.md#no-node-has-the-replicated-head'
      - alert: PayloadLayoutUnknown
        expr: >-
          (increase(op_conductor_payload_checks_total{result="unknown_layout"}[15m]) > 0)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.member }} cannot decode a block; after a hard fork, make the nodes commit in JSON, or upgrade conductord'
          manual: 'docs/upgrade.md#before-a-hard-fork'
      - alert: BlockHashWrong
        expr: >-
          (increase(op_conductor_payload_checks_total{result="wrong_hash"}[15m]) > 0)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.member }} has found a block with a wrong hash, which may stop a failover; run conductorctl status'
          manual: 'docs/upgrade.md#before-a-hard-fork'
      - alert: ChainReorganised
        # The counter has the cause, and the gauge gives the alert its value.
        expr: >-
          (op_conductor_reorganisation_depth + on (job, instance) group_right ()
          0 * (increase(op_conductor_reorganisations_total[10m]) > 0))
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        labels: {severity: warning}
        annotations:
          summary: 'L1 has {{ $labels.cause }} stored blocks, and {{ $labels.member }} has given up {{ $value }} of them; run conductorctl log'
          manual: 'docs/recovery.md#a-reorganisation-of-l1'
      - alert: StorageAlmostFull
        expr: >-
          (op_conductor_storage_free_bytes < 0.1 * op_conductor_storage_log_bytes or op_conductor_storage_free_bytes < 16 * 2^20)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The volume of the Raft log of {{ $labels.member }} is almost full'
          manual: 'docs/recovery.md#disk'
      - alert: LeaderForwardsNothing
        expr: >-
          (rate(op_conductor_ws_messages_total{result="forwarded"}[2m]) == 0 and on (job, instance) (op_conductor_leader == 1 or op_conductor_overridden == 1))
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The leader {{ $labels.member }} forwards no flashblocks'
          manual: 'docs/troubleshooting.md#the-leader-forwards-no-flashblocks'
      # A certificate with a short life is renewed late, so both limits are also a part of its lifetime.
      - alert: CertificateExpiresSoon
        expr: >-
          (op_conductor_tls_certificate_expiry_timestamp_seconds - time() < 30 * 86400
          unless op_conductor_tls_certificate_expiry_timestamp_seconds - time() >= op_conductor_tls_certificate_lifetime_seconds / 4)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of {{ $labels.member }} expires soon; renew it'
          manual: 'docs/security.md#renew-a-certificate'
      - alert: CertificateStopsMember
        expr: >-
          ((op_conductor_tls_certificate_expiry_timestamp_seconds - time() < 7 * 86400
          unless op_conductor_tls_certificate_expiry_timestamp_seconds - time() >= op_conductor_tls_certificate_lifetime_seconds / 10)
          and on (job, instance) op_conductor_lock_mode{option="tls.mode", mode="require"})
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        labels: {severity: critical}
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of {{ $labels.member }} is about to expire, and the member then loses its cluster'
          manual: 'docs/security.md#renew-a-certificate'
      - alert: ReloadRefused
        expr: >-
          (op_conductor_reload_refused == 1)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.member }} has refused a reload or renewed files; run conductorctl status'
          manual: 'docs/troubleshooting.md#a-reload-is-refused'
      - alert: RestartPending
        expr: >-
          (op_conductor_restart_pending == 1)
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'A change on {{ $labels.member }} waits for a restart; run conductorctl status'
          manual: 'docs/everyday.md#rolling-restart'
      - alert: LockModesDiffer
        expr: >-
          (count by (job, option) (count by (job, option, mode) (op_conductor_lock_mode)) > 1)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) cluster:op_conductor_labels:group
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The members of {{ $labels.job }} differ in {{ $labels.option }}; run conductorctl doctor'
          manual: 'docs/security.md#require-and-enforce'
      - alert: DiagnosisOutdated
        expr: >-
          (op_conductor_diagnosis{state="outdated"})
          * on (job, instance) group_left (member) instance:op_conductor_member_info:last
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
          (cluster:op_conductor_problem:max{severity="critical", code!~"no_leader|no_sequencer|chain_stalled|blocks_unpublished"}
          unless (cluster:op_conductor_problem:max{code=~"no_response|no_cluster|no_quorum|locked_out|vote_held|founder_displaced|sole_voter_waits|majority_moved"} and on (job) ALERTS{alertstate="firing", alertname="NoLeader"})
          unless (cluster:op_conductor_problem:max{code=~"leader_paused|all_paused|other_sequencer|override_held|node_stuck|head_lost"} and on (job) ALERTS{alertstate="firing", alertname=~"NoActiveSequencer|UnsafeHeadOld|ReplicatedHeadLost"})
          unless (cluster:op_conductor_problem:max{code="two_sequencers"} and on (job) ALERTS{alertstate="firing", alertname="TwoActiveSequencers"})
          unless (cluster:op_conductor_problem:max{code="unstored_blocks"} and on (job) ALERTS{alertstate="firing", alertname="BlocksNotStored"})
          unless (cluster:op_conductor_problem:max{code="unknown_layout"} and on (job) ALERTS{alertstate="firing", alertname="PayloadLayoutUnknown"})
          unless (cluster:op_conductor_problem:max{code="wrong_hash"} and on (job) ALERTS{alertstate="firing", alertname="BlockHashWrong"})
          unless (cluster:op_conductor_problem:max{code="certificate_expired"} and on (job) ALERTS{alertstate="firing", alertname="CertificateStopsMember"}))
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) cluster:op_conductor_labels:group
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The cluster {{ $labels.job }} has the critical problem {{ $labels.code }}{{ with $labels.member }} on {{ . }}{{ end }}; run conductorctl status'
          manual: 'docs/troubleshooting.md#problems'
      - record: member:op_conductor_alerts:max
        expr: >-
          max by (job, alertname, member) (
          ALERTS{alertname!="MemberUnreachable", code=""} * on (job, instance) group_left (member) instance:op_conductor_member_info:last
          or label_replace(ALERTS{alertname="MemberUnreachable"}, "member", "$1", "peer", "(.*)"))
      - alert: ClusterWarning
        # A pending alert counts too, because some of them wait for minutes on purpose.
        expr: >-
          (cluster:op_conductor_problem:max{severity="warning"}
          unless on (job, member) member:op_conductor_maintenance:max
          unless (cluster:op_conductor_problem:max{code=~"unreachable|leader_unreachable|no_address|cut_off"} and on (job, member) member:op_conductor_alerts:max{alertname=~"ConductorDown|MemberUnreachable"})
          unless (cluster:op_conductor_problem:max{code="peer_unknown"} and on (job, member) member:op_conductor_alerts:max{alertname="PeerUnknown"})
          unless (cluster:op_conductor_problem:max{code="not_ready"} and on (job, member) member:op_conductor_alerts:max{alertname="ConductorNotReady"})
          unless (cluster:op_conductor_problem:max{code=~"unhealthy|node_silent"} and on (job, member) member:op_conductor_alerts:max{alertname="SequencerUnhealthy"})
          unless (cluster:op_conductor_problem:max{code="advice_failing"} and on (job, member) member:op_conductor_alerts:max{alertname="AdviceCheckFails"})
          unless (cluster:op_conductor_problem:max{code=~"plugin_crashed|plugin_missing|observer_failing"} and on (job, member) member:op_conductor_alerts:max{alertname="PluginFails"})
          unless (cluster:op_conductor_problem:max{code="overridden"} and on (job, member) member:op_conductor_alerts:max{alertname="LeadershipOverridden"})
          unless (cluster:op_conductor_problem:max{code="reload_refused"} and on (job, member) member:op_conductor_alerts:max{alertname="ReloadRefused"})
          unless (cluster:op_conductor_problem:max{code="restart_pending"} and on (job, member) member:op_conductor_alerts:max{alertname="RestartPending"})
          unless (cluster:op_conductor_problem:max{code="relay_without_builder"} and on (job, member) member:op_conductor_alerts:max{alertname="LeaderForwardsNothing"})
          unless (cluster:op_conductor_problem:max{code="disk_full"} and on (job, member) member:op_conductor_alerts:max{alertname="StorageAlmostFull"})
          unless (cluster:op_conductor_problem:max{code="leader_flaps"} and on (job) ALERTS{alertname="LeadershipCircles"})
          unless (cluster:op_conductor_problem:max{code="all_paused"} and on (job) ALERTS{alertname="NoStandby"})
          unless (cluster:op_conductor_problem:max{code=~"certificate_expired|certificate_expiring"} and on (job) ALERTS{alertname="CertificateExpiresSoon"}))
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) cluster:op_conductor_labels:group
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The cluster {{ $labels.job }} has the problem {{ $labels.code }}{{ with $labels.member }} on {{ . }}{{ end }}; run conductorctl status'
          manual: 'docs/troubleshooting.md#problems'
