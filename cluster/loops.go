package cluster

const (
	// loopsFrom is the number of cores from which a node has several loops by default. With three replicas, each node then
	// masters two groups.
	loopsFrom = 6
	// defaultLoopsMax is the largest number that the benchmarks cover. Groups never merge, so more loops take a decision.
	defaultLoopsMax = 16
	// loopsMax gives each of the default partitions a loop.
	loopsMax = 64
)

func defaultLoops(cores int) int {
	if cores < loopsFrom {
		return 1
	}
	return min(cores, defaultLoopsMax)
}

// groupLoops is the number of loops beside the first one. A single loop runs the groups and all else.
func (c *Config) groupLoops() uint32 {
	if c.Loops == 1 {
		return 0
	}
	return uint32(c.Loops)
}
