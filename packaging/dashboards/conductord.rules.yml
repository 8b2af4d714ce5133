# Alerts for conductord. Give each cluster its own job, and scrape it at least every 60 s.
# The conductors decide what deserves attention, and export it as op_conductor_alarm, whose value is its age in seconds.
# Agents and federation pass on no stale markers. So `x and last_over_time(x[2m])` lets a sample count for 2 minutes instead of 5.
# The annotation `manual` names a section of the manual, in /usr/share/doc/conductord.
groups:
  # Who has been scraped within a day, so that a member or a cluster that says nothing still has its labels.
  - name: conductord-memory
    rules:
      # The id of the member at each address.
      - record: instance:op_conductor_member
        expr: >-
          topk by (job, instance) (1, group by (job, instance, member)
          (op_conductor_member_info or on (job, instance) last_over_time(op_conductor_member_info[23h])))
      # Each member with the labels of its target, or of its former targets if it has none.
      - record: instance:op_conductor_target
        expr: >-
          group without () (up * on (job, instance) group_left (member) instance:op_conductor_member
          or on (job, member) last_over_time(op_conductor_leader[23h]) * on (job, instance) group_left (member) instance:op_conductor_member)
      # Each cluster, with the labels that all its members share. Each line adds one label: a value that all have beats the 0.5 of none.
      # To route by another label, replace one of these names in the whole file.
      - record: job:op_conductor_cluster
        expr: >-
          group without () (group by (job) (instance:op_conductor_target)
          * on (job) group_left (namespace) topk by (job) (1, count by (job) (instance:op_conductor_target) - 0.5 or count by (job, namespace) (instance:op_conductor_target))
          * on (job) group_left (cluster) topk by (job) (1, count by (job) (instance:op_conductor_target) - 0.5 or count by (job, cluster) (instance:op_conductor_target))
          * on (job) group_left (env) topk by (job) (1, count by (job) (instance:op_conductor_target) - 0.5 or count by (job, env) (instance:op_conductor_target))
          * on (job) group_left (environment) topk by (job) (1, count by (job) (instance:op_conductor_target) - 0.5 or count by (job, environment) (instance:op_conductor_target))
          * on (job) group_left (team) topk by (job) (1, count by (job) (instance:op_conductor_target) - 0.5 or count by (job, team) (instance:op_conductor_target))
          * on (job) group_left (network) topk by (job) (1, count by (job) (instance:op_conductor_target) - 0.5 or count by (job, network) (instance:op_conductor_target))
          * on (job) group_left (chain) topk by (job) (1, count by (job) (instance:op_conductor_target) - 0.5 or count by (job, chain) (instance:op_conductor_target)))
    interval: 1m  # looking back for a day is costly

  - name: conductord
    interval: 10s
    rules:
      # An alarm has ended if a later scrape of its member lacks it. The offset lets all of that scrape arrive.
      - record: instance:op_conductor_alarm
        expr: >-
          op_conductor_alarm and last_over_time(op_conductor_alarm[2m])
          unless timestamp(op_conductor_alarm) < on (job, instance) group_left () max by (job, instance) (timestamp(op_conductor_up offset 10s))
      # 0 if the member's last scrape has failed. Also 0 if its agent has died: that scrape is 65 s older than another, or 130 s old.
      - record: instance:op_conductor_heard
        expr: >-
          up * (timestamp(up) > bool on (job) group_left () clamp_min(max by (job) (timestamp(up)) - 65, time() - 130))
          * on (job, instance) group_left (member) instance:op_conductor_member
      # 1 if a member reports a leader, or if all members answer and none is a conductord any more. Otherwise 0.
      - record: job:op_conductor_has_leader
        expr: >-
          group by (job) (op_conductor_leader == 1 and last_over_time(op_conductor_leader[2m]))
          or group by (job) (op_conductor_diagnosis{state="complete"} and last_over_time(op_conductor_diagnosis[2m]))
          or min by (job) (instance:op_conductor_heard) == 1 unless on (job) (op_conductor_leader and last_over_time(op_conductor_leader[2m]))
          or 0 * group by (job) (job:op_conductor_cluster)

      # Pages. `> 10` is an alarm's age. Unlike `for`, it does not depend on the scrape interval.

      # One member without a leader may only be cut off. So another one that lacks the alarm prevents the page, if it has a leader,
      # or has been heard for long enough to know. The last line is for a cluster that says nothing.
      - alert: NoLeader
        expr: >-
          job:op_conductor_cluster and on (job) (
            instance:op_conductor_alarm{halt="no_leader"} > 10 unless on (job) (
              (last_over_time(op_conductor_diagnosis{state="complete"}[2m]) and on (job, instance) instance:op_conductor_heard == 1
               or op_conductor_diagnosis and on (job, instance) min_over_time(instance:op_conductor_heard[2m]) == 1)
              unless on (job, instance) instance:op_conductor_alarm{halt="no_leader"})
            or job:op_conductor_has_leader == 0 and job:op_conductor_has_leader offset 70s == 0)
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }} has no leader, or no member can be scraped; run conductorctl status', manual: 'docs/recovery.md#a-partition'}
      - alert: NoActiveSequencer
        expr: job:op_conductor_cluster and on (job) instance:op_conductor_alarm{halt="no_sequencer"} > 10 and on (job) job:op_conductor_has_leader == 1
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }} has a leader, but gets no blocks; run conductorctl status', manual: 'docs/troubleshooting.md#no-new-blocks-come'}
      # The safety net, which does not rely on the alarms: the highest head has not moved for 2 minutes.
      - alert: UnsafeHeadOld
        expr: >-
          job:op_conductor_cluster
          and on (job) max by (job) (max_over_time(op_conductor_unsafe_head_number[2m])) == max by (job) (max_over_time(op_conductor_unsafe_head_number[2m] offset 130s))
          unless on (job) (instance:op_conductor_alarm{halt!=""} or job:op_conductor_has_leader == 0)
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }} gets no blocks, and no member reports why; run conductorctl status', manual: 'docs/troubleshooting.md#no-new-blocks-come'}
      # Across a partition only Prometheus sees both, so the last line counts those that were active 2 minutes ago.
      # It counts members, not series: a new label, a new address or a second Prometheus gives one member two series.
      - alert: TwoActiveSequencers
        expr: >-
          job:op_conductor_cluster and on (job) (instance:op_conductor_alarm{code="two_sequencers"} > 10
          or count by (job) (group by (job, member) (instance:op_conductor_member and on (job, instance) last_over_time(op_conductor_active_seconds[2m]) > 120)) > 1)
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }} has two active sequencers, and may fork; run conductorctl status, and stop the one that it names', manual: 'docs/troubleshooting.md#two-sequencers-are-active'}
      # The last line of these two gives the alert the labels of its cluster.
      - alert: BlocksNotPublished
        expr: >-
          group by (job, code, member) (instance:op_conductor_alarm{code="blocks_unpublished"} > 10)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) topk by (job) (1, job:op_conductor_cluster)
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }}: the blocks of {{ $labels.member }} reach no other node; run conductorctl status', manual: 'docs/troubleshooting.md#blocks-reach-no-other-node'}
      - alert: CriticalProblem
        expr: >-
          group by (job, code, member) (instance:op_conductor_alarm{severity="critical", halt="", code!~"two_sequencers|blocks_unpublished"} > 10)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) topk by (job) (1, job:op_conductor_cluster)
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }} has the critical problem {{ $labels.code }}{{ with $labels.member }} on {{ . }}{{ end }}; run conductorctl status', manual: 'docs/troubleshooting.md#problems'}

      # Warnings.

      # A member that is unreachable and cannot be scraped is left to ConductorDown.
      - alert: ClusterWarning
        expr: >-
          group by (job, code, member) (instance:op_conductor_alarm{severity="warning"} > 60
          unless (instance:op_conductor_alarm{code=~".*unreachable"} and on (job, member) min_over_time(instance:op_conductor_heard[2m]) == 0))
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) topk by (job) (1, job:op_conductor_cluster)
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }} has the problem {{ $labels.code }}{{ with $labels.member }} on {{ . }}{{ end }}', manual: 'docs/troubleshooting.md#problems'}
      # Unless it is heard at another address, or is drained.
      - alert: ConductorDown
        expr: instance:op_conductor_heard == 0 unless on (job, member) (instance:op_conductor_heard == 1 or last_over_time(op_conductor_maintenance[2m]))
        for: 70s
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: {{ $labels.member }} cannot be scraped', manual: 'docs/troubleshooting.md#the-daemon-does-not-start'}
      - alert: ConductorsOutdated
        expr: job:op_conductor_cluster and on (job) op_conductor_leader unless on (job) op_conductor_active_seconds
        for: 2m
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }} exports no alarms; upgrade it to conductord 0.13 or later', manual: 'docs/troubleshooting.md#the-conductors-are-older-than-the-rules'}

      # No problem of the diagnosis covers these. The factor instance:op_conductor_member is 1, and adds the member's id.
      - alert: DiagnosisOutdated
        expr: op_conductor_diagnosis{state="outdated"} * on (job, instance) group_left (member) instance:op_conductor_member
        for: 6m
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: {{ $labels.member }} no longer diagnoses its cluster', manual: 'docs/troubleshooting.md#the-diagnosis-is-outdated'}
      - alert: ObserverLosesEvents
        expr: increase(op_conductor_observer_events_total{result="lost"}[15m]) * on (job, instance) group_left (member) instance:op_conductor_member > 0
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: the observer {{ $labels.observer }} on {{ $labels.member }} has missed events', manual: 'docs/troubleshooting.md#a-plugin-or-a-check-fails'}
      - alert: ChainReorganised
        expr: increase(op_conductor_reorganisations_total[10m]) * on (job, instance) group_left (member) instance:op_conductor_member > 0
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: L1 has {{ $labels.cause }} stored blocks, and {{ $labels.member }} has given them up', manual: 'docs/recovery.md#a-reorganisation-of-l1'}
      - alert: LeaderForwardsNothing
        expr: >-
          idelta(op_conductor_ws_messages_total{result="forwarded"}[5m]) * on (job, instance) group_left (member) instance:op_conductor_member == 0
          and on (job, instance) (op_conductor_leader == 1 or op_conductor_overridden == 1) and on (job, instance) instance:op_conductor_heard == 1
        for: 2m
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: the leader {{ $labels.member }} forwards no flashblocks', manual: 'docs/troubleshooting.md#the-leader-forwards-no-flashblocks'}
      - alert: CommitsSlow
        expr: >-
          job:op_conductor_cluster and on (job) histogram_quantile(0.99, sum by (job, le) (rate(op_conductor_commit_duration_seconds_bucket[5m])))
          > clamp_max(0.5 / sum by (job) (rate(op_conductor_commit_duration_seconds_bucket{le="+Inf"}[5m])), 0.25)
        for: 5m
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: one commit in a hundred takes more than 250 ms or half a block time', manual: 'docs/limits.md#slow-disks-and-long-links'}
      - alert: LockModesDiffer
        expr: >-
          (count by (job, option) (group by (job, option, mode) (op_conductor_lock_mode)) > 1)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) topk by (job) (1, job:op_conductor_cluster)
        for: 1h
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: the members differ in {{ $labels.option }}; run conductorctl doctor', manual: 'docs/security.md#require-and-enforce'}
