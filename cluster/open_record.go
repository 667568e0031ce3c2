package cluster

import "github.com/ringmaster/ringmaster/cluster/internal/verify/record"

// openRecord makes the node write the record of a chaos run, if Config.DebugRecord names one.
func (p *parts) openRecord() (err error) {
	if p.cfg.DebugRecord == "" || !p.cfg.AllowChaos {
		return nil
	}
	p.record, err = record.NewWriter(p.cfg.DebugRecord, p.failure.fail)
	if err != nil {
		return err
	}
	p.cfg.Behaviors = p.record.Observed(p.cfg.Behaviors)
	return nil
}
