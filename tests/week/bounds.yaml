# Written by `make week-bounds`; see README.md.
shipped:
  GPUs:
    working, %: 59.6
    idle beside a job that fits, %: 10.4
    GPU-hours held by broken gangs: 4
    longest time that a gang was broken, h: 0.5
  Waiting:
    waits of 10 minutes or more: 129
    median wait, h: 3.2
    p90 wait, h: 16.2
    longest wait, h: 58.0
    waits over 24 h: 10
    waits for a borrowed share: 14
    median wait for a share, h: 1.1
    p90 wait for a share, h: 3.0
    longest wait for a share, h: 4.8
    team-hours of those waits: 18
    further team-hours, with shares by GPU type: 0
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
    and its numbers are right, %: 100.0
    and it does not mislead, %: 100.0
    has numbers that the judge checks, %: 92.8
  Reasons on pods:
    names the cause, %: 100.0
    and its numbers are right, %: 100.0
    and it does not mislead, %: 100.0
    has numbers that the judge checks, %: 18.9
  Advice in helps:
    starts the job: 4
    does not start it: 0
  Advice to raise a capability:
    starts the job: 0
    does not start it: 0
  Log:
    errors: 0
sharing:
  GPUs:
    working, %: 59.3
    idle beside a job that fits, %: 9.1
    GPU-hours held by broken gangs: 4
    longest time that a gang was broken, h: 0.5
  Waiting:
    waits of 10 minutes or more: 121
    median wait, h: 3.9
    p90 wait, h: 18.3
    longest wait, h: 57.8
    waits over 24 h: 10
    waits for a borrowed share: 12
    median wait for a share, h: 0.3
    p90 wait for a share, h: 0.9
    longest wait for a share, h: 3.8
    team-hours of those waits: 7
    further team-hours, with shares by GPU type: 0
  Evictions:
    jobs evicted: 7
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
    and its numbers are right, %: 100.0
    and it does not mislead, %: 100.0
    has numbers that the judge checks, %: 87.7
  Reasons on pods:
    names the cause, %: 100.0
    and its numbers are right, %: 100.0
    and it does not mislead, %: 100.0
    has numbers that the judge checks, %: 24.3
  Advice in helps:
    starts the job: 3
    does not start it: 0
  Advice to raise a capability:
    starts the job: 0
    does not start it: 0
  Log:
    errors: 0
