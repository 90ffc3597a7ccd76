# Written by `make week-bounds`; see README.md.
shipped:
  GPUs:
    working, %: 63.0
    idle beside a job that fits, %: 1.3
    lost to fragmentation, %: 5.2
    GPU-hours held by broken gangs: 1
    longest time that a gang was broken, h: 0.0
  Waiting:
    waits of 10 minutes or more: 139
    median wait, h: 3.1
    p90 wait, h: 11.2
    longest wait, h: 50.8
    waits over 24 h: 5
    waits for a borrowed share: 7
    median wait for a share, h: 1.8
    p90 wait for a share, h: 2.7
    longest wait for a share, h: 3.7
    team-hours of those waits: 12
    further team-hours, with shares by GPU type: 1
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
    starts the job: 5
    does not start it: 0
  Advice to raise a capability:
    starts the job: 1
    does not start it: 0
  Log:
    errors: 0
sharing:
  GPUs:
    working, %: 62.0
    idle beside a job that fits, %: 0.8
    lost to fragmentation, %: 5.7
    GPU-hours held by broken gangs: 1
    longest time that a gang was broken, h: 0.0
  Waiting:
    waits of 10 minutes or more: 117
    median wait, h: 2.8
    p90 wait, h: 10.9
    longest wait, h: 58.0
    waits over 24 h: 5
    waits for a borrowed share: 13
    median wait for a share, h: 2.5
    p90 wait for a share, h: 2.7
    longest wait for a share, h: 5.7
    team-hours of those waits: 20
    further team-hours, with shares by GPU type: 0
  Limits:
    limits broken: 0
  Order of starts:
    jobs passed by one of a lower priority: 0
    jobs passed by one that is behind them at the same priority: 0
  Evictions:
    jobs evicted: 6
    'needless: the preemptor fitted without it': 0
    'useless: the preemptor did not start in 5 minutes': 0
    the preemptor fitted on nodes reserved for others: 1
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
    starts the job: 7
    does not start it: 0
  Advice to raise a capability:
    starts the job: 1
    does not start it: 0
  Log:
    errors: 0
