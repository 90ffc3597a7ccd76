# Written by `make week-bounds`; see README.md.
shipped:
  GPUs:
    working, %: 58.1
    idle beside a job that fits, %: 3.2
    GPU-hours held by broken gangs: 0
    longest time that a gang was broken, h: 0.0
  Waiting:
    waits of 10 minutes or more: 111
    median wait, h: 2.3
    p90 wait, h: 11.1
    longest wait, h: 38.0
    waits over 24 h: 1
    waits for a borrowed share: 7
    median wait for a share, h: 2.3
    p90 wait for a share, h: 3.1
    longest wait for a share, h: 6.4
    team-hours of those waits: 14
    further team-hours, with shares by GPU type: 0
  Evictions:
    jobs evicted: 0
    'needless: the preemptor fitted without it': 0
    'useless: the preemptor did not start in 5 minutes': 0
    the preemptor fitted on nodes reserved for others: 0
    its team was within its GPU share: 0
    it had evicted others within the hour: 0
    a part of the gang was left: 0
  Reasons in explain:
    names the cause, %: 92.2
    and its numbers are right, %: 92.0
    and it does not mislead, %: 83.6
    has numbers that the judge checks, %: 44.2
  Reasons on pods:
    names the cause, %: 98.0
    and its numbers are right, %: 82.4
    and it does not mislead, %: 73.2
    has numbers that the judge checks, %: 40.9
  Advice in helps:
    starts the job: 6
    does not start it: 2
  Advice to raise a capability:
    starts the job: 1
    does not start it: 4
  Log:
    errors: 0
sharing:
  GPUs:
    working, %: 56.0
    idle beside a job that fits, %: 7.5
    GPU-hours held by broken gangs: 0
    longest time that a gang was broken, h: 0.0
  Waiting:
    waits of 10 minutes or more: 105
    median wait, h: 2.3
    p90 wait, h: 14.1
    longest wait, h: 38.0
    waits over 24 h: 4
    waits for a borrowed share: 1
    median wait for a share, h: 0.3
    p90 wait for a share, h: 0.3
    longest wait for a share, h: 0.3
    team-hours of those waits: 0
    further team-hours, with shares by GPU type: 0
  Evictions:
    jobs evicted: 6
    'needless: the preemptor fitted without it': 3
    'useless: the preemptor did not start in 5 minutes': 0
    the preemptor fitted on nodes reserved for others: 0
    its team was within its GPU share: 0
    it had evicted others within the hour: 0
    a part of the gang was left: 0
  Reasons in explain:
    names the cause, %: 94.2
    and its numbers are right, %: 93.9
    and it does not mislead, %: 87.2
    has numbers that the judge checks, %: 29.8
  Reasons on pods:
    names the cause, %: 97.6
    and its numbers are right, %: 81.4
    and it does not mislead, %: 71.0
    has numbers that the judge checks, %: 29.3
  Advice in helps:
    starts the job: 7
    does not start it: 0
  Advice to raise a capability:
    starts the job: 0
    does not start it: 3
  Log:
    errors: 0
