# Written by `make week-bounds`; see README.md.
shipped:
  GPUs:
    working, %: 63.6
    idle beside a job that fits, %: 1.3
    lost to fragmentation, %: 4.2
    GPU-hours held by broken gangs: 1
    longest time that a gang was broken, h: 0.0
  Waiting:
    waits of 10 minutes or more: 145
    median wait, h: 2.7
    p90 wait, h: 9.7
    longest wait, h: 50.2
    waits over 24 h: 4
    waits for a borrowed share: 24
    median wait for a share, h: 2.6
    p90 wait for a share, h: 2.7
    longest wait for a share, h: 5.2
    team-hours of those waits: 19
    further team-hours, with shares by GPU type: 0
  Limits:
    limits broken: 0
  Order of starts:
    jobs passed by one of a lower priority: 0
    jobs passed by one that is behind them at the same priority: 0
  Evictions:
    jobs evicted: 0
    'needless: the preemptor fitted without it': 0
    'useless: the preemptor did not start in 5 minutes': 0
    the preemptor fitted on nodes reserved for others: 0
    its team was within its GPU share: 0
    it had evicted others within the hour: 0
    a part of the gang was left: 0
  Broken gangs:
    'useless: neither it nor another job started in 11 minutes': 0
  Reasons in explain:
    names the cause, %: 100.0
    and its facts are right, %: 100.0
    and it does not mislead, %: 100.0
    has only facts that the judge checks, %: 100.0
    facts without a check: 0
    faults: 0
  Reasons on pods:
    names the cause, %: 100.0
    and its facts are right, %: 100.0
    and it does not mislead, %: 100.0
    has only facts that the judge checks, %: 100.0
    facts without a check: 0
    faults: 0
  Jobs ahead in explain:
    facts without a check: 0
    faults: 0
  Advice in helps:
    starts the job: 11
    does not start it: 0
  Advice to raise a capability:
    starts the job: 1
    does not start it: 0
  Log:
    errors: 0
sharing:
  GPUs:
    working, %: 62.4
    idle beside a job that fits, %: 0.8
    lost to fragmentation, %: 4.5
    GPU-hours held by broken gangs: 1
    longest time that a gang was broken, h: 0.0
  Waiting:
    waits of 10 minutes or more: 134
    median wait, h: 2.2
    p90 wait, h: 9.7
    longest wait, h: 58.0
    waits over 24 h: 5
    waits for a borrowed share: 18
    median wait for a share, h: 0.4
    p90 wait for a share, h: 1.7
    longest wait for a share, h: 2.6
    team-hours of those waits: 10
    further team-hours, with shares by GPU type: 1
  Limits:
    limits broken: 0
  Order of starts:
    jobs passed by one of a lower priority: 0
    jobs passed by one that is behind them at the same priority: 0
  Evictions:
    jobs evicted: 12
    'needless: the preemptor fitted without it': 0
    'useless: the preemptor did not start in 5 minutes': 0
    the preemptor fitted on nodes reserved for others: 0
    its team was within its GPU share: 0
    it had evicted others within the hour: 0
    a part of the gang was left: 0
  Broken gangs:
    'useless: neither it nor another job started in 11 minutes': 0
  Reasons in explain:
    names the cause, %: 100.0
    and its facts are right, %: 100.0
    and it does not mislead, %: 100.0
    has only facts that the judge checks, %: 100.0
    facts without a check: 0
    faults: 0
  Reasons on pods:
    names the cause, %: 100.0
    and its facts are right, %: 100.0
    and it does not mislead, %: 100.0
    has only facts that the judge checks, %: 100.0
    facts without a check: 0
    faults: 0
  Jobs ahead in explain:
    facts without a check: 0
    faults: 0
  Advice in helps:
    starts the job: 4
    does not start it: 0
  Advice to raise a capability:
    starts the job: 1
    does not start it: 0
  Log:
    errors: 0
