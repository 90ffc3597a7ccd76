# Written by `make week-bounds`; see README.md.
plain:
  GPUs:
    working, %: 63.6
    idle beside a job that fits, %: 0.1
    lost to fragmentation, %: 0.9
  Waiting:
    waits of 10 minutes or more: 42
    median wait, h: 1.5
    p90 wait, h: 5.2
    longest wait, h: 10.8
    hours of those waits, by the code of their reason: 101
    hours in which a ResourceQuota has no room for a job: 14.0
    hours in which replicas of servers wait: 10.2
    hours in which notebooks wait: 0
  Evictions:
    jobs preempted: 3
    jobs reclaimed: 9
    broken gangs released: 0
    preempted for no higher priority: 0
    reclaimed within its deserved amounts: 5
    it was a server or a notebook: 2
    'useless: the preemptor did not start in 5 minutes': 0
    it had evicted others within the hour: 1
  Limits:
    limits broken: 2
  Order of starts:
    jobs passed by one of a lower priority: 0
    jobs passed by one that is behind them at the same priority: 0
  Reasons in explain:
    facts without a check: 0
    faults: 0
  Log:
    errors: 0
