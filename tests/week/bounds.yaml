# Written by `make week-bounds`; see README.md.
shipped:
  GPUs:
    working, %: 61.0
    idle beside a job that fits, %: 7.1
    GPU-hours held by broken gangs: 4
    longest time that a gang was broken, h: 0.5
  Waiting:
    waits of 10 minutes or more: 130
    median wait, h: 1.9
    p90 wait, h: 18.9
    longest wait, h: 55.2
    waits over 24 h: 9
    waits for a borrowed share: 15
    median wait for a share, h: 1.1
    p90 wait for a share, h: 2.2
    longest wait for a share, h: 5.8
    team-hours of those waits: 16
    further team-hours, with shares by GPU type: 1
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
    has numbers that the judge checks, %: 88.1
  Reasons on pods:
    names the cause, %: 100.0
    and its numbers are right, %: 100.0
    and it does not mislead, %: 100.0
    has numbers that the judge checks, %: 21.1
  Advice in helps:
    starts the job: 2
    does not start it: 0
  Advice to raise a capability:
    starts the job: 0
    does not start it: 0
  Log:
    errors: 0
sharing:
  GPUs:
    working, %: 59.1
    idle beside a job that fits, %: 6.3
    GPU-hours held by broken gangs: 4
    longest time that a gang was broken, h: 0.5
  Waiting:
    waits of 10 minutes or more: 123
    median wait, h: 3.7
    p90 wait, h: 19.7
    longest wait, h: 58.0
    waits over 24 h: 9
    waits for a borrowed share: 7
    median wait for a share, h: 0.5
    p90 wait for a share, h: 1.9
    longest wait for a share, h: 3.7
    team-hours of those waits: 7
    further team-hours, with shares by GPU type: 2
  Evictions:
    jobs evicted: 24
    'needless: the preemptor fitted without it': 0
    'useless: the preemptor did not start in 5 minutes': 0
    the preemptor fitted on nodes reserved for others: 7
    its team was within its GPU share: 0
    it had evicted others within the hour: 0
    a part of the gang was left: 0
  Broken gangs:
    'useless: neither it nor another job started in 11 minutes': 0
  Reasons in explain:
    names the cause, %: 100.0
    and its numbers are right, %: 100.0
    and it does not mislead, %: 100.0
    has numbers that the judge checks, %: 85.5
  Reasons on pods:
    names the cause, %: 100.0
    and its numbers are right, %: 100.0
    and it does not mislead, %: 100.0
    has numbers that the judge checks, %: 20.9
  Advice in helps:
    starts the job: 5
    does not start it: 0
  Advice to raise a capability:
    starts the job: 0
    does not start it: 0
  Log:
    errors: 0
