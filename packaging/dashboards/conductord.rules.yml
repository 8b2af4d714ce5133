# Prometheus alerts, for scrape intervals up to 60 s. The members of one cluster share one job, and no other cluster is in that job.
# The conductors decide what deserves attention, and export it as op_conductor_alarm. The records decide whose word counts.
# Agents, federation and restarts lose stale markers, so no page trusts a series only because it exists.
# The annotation `manual` names a section of the manual. The package has the pages of docs/ in /usr/share/doc/conductord.
groups:
  - name: conductord  # Later rules read the results of earlier ones, so keep them in one group.
    interval: 5s
    rules:
      # The conductors in each job that has had a conductord within a day. If the job has lost all targets, the last ones stay.
      - record: instance:op_conductor_target
        expr: >-
          group without () (up + on (job, instance) group_left (member) topk by (job, instance) (1, op_conductor_member_info
          or on (job, instance) last_over_time(op_conductor_member_info[23h]) or on (job, instance) last_over_time(op_conductor_up[23h]))
          and on (job) last_over_time(op_conductor_member_info[23h]) or on (job) last_over_time(op_conductor_member_info[23h]))
      # Each cluster, with those of these labels that all its targets share. To keep another one, replace a name in the whole file.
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
      # The time of a member's newest scrape, and how old a scrape is when the next one arrives.
      - record: instance:op_conductor_scraped_at
        expr: max by (job, instance) (timestamp(up) and on (job, instance) instance:op_conductor_target)
      - record: instance:op_conductor_scrape_age
        expr: time() - (instance:op_conductor_scraped_at offset 1s < instance:op_conductor_scraped_at)
      # A member is heard if its newest scrape has worked, and the next one is not overdue.
      - record: instance:op_conductor_heard
        expr: >-
          instance:op_conductor_target and ignoring (member) up == 1
          unless on (job, instance) time() - instance:op_conductor_scraped_at > 15 + quantile_over_time(0.75, instance:op_conductor_scrape_age[1h])
          or 0 * instance:op_conductor_target
      # Every member has failed twice and for 20 s, or none has been heard for so long that a restart of Prometheus does not explain it.
      - record: job:op_conductor_silent
        expr: >-
          group by (job) (instance:op_conductor_target and on (job) idelta(up[5m]) == 0) unless on (job) max_over_time(instance:op_conductor_heard[20s]) == 1
          unless on (job) (instance:op_conductor_target and on (job, instance) (up == 1 or idelta(up[5m]) != 0))
          or group by (job) (instance:op_conductor_heard offset 70s) unless on (job) (instance:op_conductor_heard offset 70s == 1 or max_over_time(instance:op_conductor_heard[70s]) == 1)
          or 0 * group by (job) (instance:op_conductor_target)
      # The age of each alarm in the newest scrape of a member that is heard, and 0 for one that has lately ended.
      # The `offset` lets all of a scrape arrive.
      - record: instance:op_conductor_alarm
        expr: >-
          op_conductor_alarm and timestamp(op_conductor_alarm) >= on (job, instance) group_left () instance:op_conductor_scraped_at offset 5s
          and on (job, instance) instance:op_conductor_heard == 1 or 0 * last_over_time(op_conductor_alarm[5m])
      # A member's head rises if, when its scrape arrives, it is above all that any member had shown 30 s before.
      - record: job:op_conductor_highest_head
        expr: max by (job) (max_over_time(op_conductor_unsafe_head_number[5m]))
      - record: instance:op_conductor_head_rises
        expr: >-
          max by (job, instance) (op_conductor_unsafe_head_number > bool on (job) group_left () job:op_conductor_highest_head offset 30s
          and timestamp(op_conductor_unsafe_head_number) > on (job, instance) group_left () instance:op_conductor_scraped_at offset 10s)
      # A rise may be old after a failed scrape, or without a leader. While no member can tell, the alerts take the last answer.
      - record: job:op_conductor_head_rises
        expr: >-
          max by (job) (last_over_time(instance:op_conductor_head_rises[2m]) and on (job, instance) instance:op_conductor_heard == 1
          unless (last_over_time(instance:op_conductor_head_rises[2m]) == 1 and on (job, instance)
          (idelta(up[5m]) == 1 or min_over_time(instance:op_conductor_heard[30s]) == 0 or instance:op_conductor_alarm{halt="no_leader"} > 10)))
          or 0 * group by (job) (job:op_conductor_silent == 1 or instance:op_conductor_alarm{halt="no_leader"} > 10)
      # A member without a leader may only be cut off, so all that are heard must agree. A halt keeps its name while the chain stands.
      - record: job:op_conductor_no_leader
        expr: >-
          job:op_conductor_silent == 1
          or group by (job) (instance:op_conductor_alarm{halt="no_leader"} > 10) unless on (job) (instance:op_conductor_heard == 1
          and on (job, instance) op_conductor_diagnosis unless on (job, instance) instance:op_conductor_alarm{halt="no_leader"} > 0)
          or group by (job) (last_over_time(job:op_conductor_head_rises[5m]) == 0)
          and on (job) (instance:op_conductor_alarm{halt="no_leader"} or max_over_time(job:op_conductor_silent[5m]) == 1)
          unless on (job) instance:op_conductor_alarm{halt="no_sequencer"} > 0
          or job:op_conductor_silent

      # Pages. `> 10` is an alarm's age in seconds. Unlike `for`, it does not depend on the scrape interval.
      - alert: NoLeader
        expr: job:op_conductor_cluster and on (job) job:op_conductor_no_leader == 1
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }} has no leader, or no member can be scraped', manual: 'docs/recovery.md#a-partition'}
      - alert: NoActiveSequencer
        expr: >-
          job:op_conductor_cluster and on (job) (instance:op_conductor_alarm{halt="no_sequencer"} > 10
          or instance:op_conductor_alarm{halt="no_sequencer"} and on (job) last_over_time(job:op_conductor_head_rises[5m]) == 0)
          unless on (job) job:op_conductor_no_leader == 1
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }} has a leader, but gets no blocks; run conductorctl status', manual: 'docs/troubleshooting.md#no-new-blocks-come'}
      - alert: UnsafeHeadOld
        expr: >-
          job:op_conductor_cluster and on (job) last_over_time(job:op_conductor_head_rises[5m]) == 0
          unless on (job) (job:op_conductor_no_leader == 1 or instance:op_conductor_alarm{halt!=""})
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }} gets no blocks, and no member reports why; run conductorctl status', manual: 'docs/troubleshooting.md#no-new-blocks-come'}
      - alert: TwoActiveSequencers
        # Across a partition only Prometheus sees both. Members are scraped at different moments, so their active times must overlap.
        expr: >-
          job:op_conductor_cluster and on (job) (instance:op_conductor_alarm{code="two_sequencers"} > 10
          or count by (job) (op_conductor_active_seconds > 0 and on (job, instance) instance:op_conductor_heard == 1) > 1
          and min by (job) (timestamp(op_conductor_active_seconds) and op_conductor_active_seconds > 0)
          > 15 + max by (job) (timestamp(op_conductor_active_seconds) - (op_conductor_active_seconds > 0)))
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }} has two active sequencers, and may fork', manual: 'docs/troubleshooting.md#two-sequencers-are-active'}
      - alert: BlocksNotPublished
        expr: >-
          group by (job, code, member) (instance:op_conductor_alarm{code="blocks_unpublished"} > 10)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) topk by (job) (1, job:op_conductor_cluster)
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }}: the blocks of {{ $labels.member }} reach no other node', manual: 'docs/troubleshooting.md#blocks-reach-no-other-node'}
      - alert: CriticalProblem
        expr: >-
          group by (job, code, member) (instance:op_conductor_alarm{severity="critical", halt="", code!~"two_sequencers|blocks_unpublished"} > 10)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) topk by (job) (1, job:op_conductor_cluster)
        labels: {severity: critical}
        annotations: {summary: '{{ $labels.job }} has the critical problem {{ $labels.code }}{{ with $labels.member }} on {{ . }}{{ end }}', manual: 'docs/troubleshooting.md#problems'}

      # Warnings.
      - alert: ClusterWarning
        expr: >-
          group by (job, code, member) (instance:op_conductor_alarm{severity="warning"} > 60
          unless (instance:op_conductor_alarm{code=~"unreachable|leader_unreachable"} and on (job, member) min_over_time(instance:op_conductor_heard[2m]) == 0))
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) topk by (job) (1, job:op_conductor_cluster)
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }} has the problem {{ $labels.code }}{{ with $labels.member }} on {{ . }}{{ end }}', manual: 'docs/troubleshooting.md#problems'}
      - alert: ConductorDown
        expr: instance:op_conductor_heard == 0 unless on (job, member) last_over_time(op_conductor_maintenance[2m])
        for: 70s
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: {{ or $labels.member $labels.instance }} cannot be scraped', manual: 'docs/troubleshooting.md#the-daemon-does-not-start'}
      - alert: ConductorsOutdated
        expr: job:op_conductor_cluster and on (job) op_conductor_leader unless on (job) op_conductor_active_seconds
        for: 2m
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }} exports no alarms; upgrade it to conductord 0.13 or later', manual: 'docs/troubleshooting.md#the-conductors-are-older-than-the-rules'}

      # No problem of the diagnosis covers these. The last factor is 1, and adds the member's id.
      - alert: DiagnosisOutdated
        expr: >-
          (op_conductor_diagnosis{state="outdated"} unless on (job, instance) last_over_time(op_conductor_diagnosis{state!="outdated"}[2m]))
          * on (job, instance) group_left (member) topk by (job, instance) (1, instance:op_conductor_heard == 1)
        for: 2m
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: {{ $labels.member }} no longer diagnoses its cluster', manual: 'docs/troubleshooting.md#the-diagnosis-is-outdated'}
      - alert: ObserverLosesEvents
        expr: >-
          (increase(op_conductor_observer_events_total{result="lost"}[15m]) > 0)
          * on (job, instance) group_left (member) topk by (job, instance) (1, instance:op_conductor_target)
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: the observer {{ $labels.observer }} on {{ $labels.member }} has missed events', manual: 'docs/troubleshooting.md#a-plugin-or-a-check-fails'}
      - alert: ChainReorganised
        expr: >-
          (op_conductor_reorganisation_depth + on (job, instance) group_right () 0 * (increase(op_conductor_reorganisations_total[10m]) > 0))
          * on (job, instance) group_left (member) topk by (job, instance) (1, instance:op_conductor_target)
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: L1 has {{ $labels.cause }} stored blocks, and {{ $labels.member }} has given up {{ $value }} of them', manual: 'docs/recovery.md#a-reorganisation-of-l1'}
      - alert: LeaderForwardsNothing
        expr: >-
          (idelta(op_conductor_ws_messages_total{result="forwarded"}[5m]) == 0 and on (job, instance) (op_conductor_leader == 1 or op_conductor_overridden == 1))
          * on (job, instance) group_left (member) topk by (job, instance) (1, instance:op_conductor_heard == 1)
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
          (count by (job, option) (count by (job, option, mode) (op_conductor_lock_mode)) > 1)
          * on (job) group_left (namespace, cluster, env, environment, team, network, chain) topk by (job) (1, job:op_conductor_cluster)
        for: 1h
        labels: {severity: warning}
        annotations: {summary: '{{ $labels.job }}: the members differ in {{ $labels.option }}; run conductorctl doctor', manual: 'docs/security.md#require-and-enforce'}
