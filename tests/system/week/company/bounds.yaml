# Written by `make week-bounds`; see README.md.
plain:
  GPUs:
    working, %: 61.8
    idle beside a job that fits, %: 0.2
    lost to fragmentation, %: 1.0
  Waiting:
    waits of 10 minutes or more: 51
    median wait, h: 2.3
    p90 wait, h: 6.1
    longest wait, h: 10.8
    hours of those waits, by the code of their reason: 144
    hours in which a ResourceQuota has no room for a job: 44.4
    hours in which replicas of servers wait: 5.0
    of those, beside a job that it could preempt: 0.0
    hours in which notebooks wait: 1.3
  Evictions:
    jobs preempted: 3
    jobs reclaimed: 0
    broken gangs released: 0
    preempted for no higher priority: 0
    reclaimed within its deserved amounts: 0
    it was a server or a notebook: 0
    'useless: the preemptor did not start in 5 minutes': 0
    it had evicted others within the hour: 0
  Limits:
    limits broken: 0
  Order of starts:
    jobs passed by one of a lower priority: 0
    jobs passed by one that is behind them at the same priority: 0
  Reasons in explain:
    facts without a check: 0
    faults: 0
  Log:
    errors: 0
