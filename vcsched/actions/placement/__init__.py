"""Gang placement: giving the tasks of a job nodes from a node set, either bound now or pipelined on resources that are
being released."""
