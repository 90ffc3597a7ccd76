"""What the plugins that divide the cluster among queues share: usable capacity, admitted minima, statuses and
gauges."""
