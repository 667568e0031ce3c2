package backups

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/ringmaster/ringmaster/actors/cron"
)

// Defaults and limits of a schedule.
const (
	// DefaultKeep is the number of backups that a schedule without a retention rule keeps.
	DefaultKeep = 30
	// KeepMax is the most backups that a schedule can keep.
	KeepMax = 1000
	// DefaultTimeLimit is how long a backup may take, unless the schedule sets another limit. For
	// that long, the nodes may keep overwritten data on disk.
	DefaultTimeLimit = 2 * time.Hour
	// RecipientsMax is the most public keys that a schedule can encrypt to.
	RecipientsMax = 32
	// LocationBytesMax limits the path or URL of a schedule's location.
	LocationBytesMax = 512

	// millisMax is 100 years, far from the overflow of a time.Duration.
	millisMax = 100 * 365 * 24 * 60 * 60 * 1000
)

// Schedule says when backups are made, where they go, and how long they stay. It has no
// credentials.
type Schedule struct {
	// Location is an absolute path on the nodes, or s3://bucket/prefix.
	Location string `json:"location"`
	// Either Cron, in the time zone Zone, or EveryMillis is set.
	Cron        string `json:"cron,omitempty"`
	Zone        string `json:"zone,omitempty"`
	EveryMillis int64  `json:"every_ms,omitempty"`
	// Recipients are the age public keys that backups are encrypted to.
	Recipients []string `json:"recipients,omitempty"`
	// A backup is deleted when Keep newer ones exist, or when it is older than MaxAgeMillis.
	// 0 disables a rule.
	Keep         int   `json:"keep"`
	MaxAgeMillis int64 `json:"max_age_ms"`
	// Rate limits the bytes read per second. 0: the default of manual backups; negative: no limit.
	Rate int `json:"rate"`
	// TimeoutMillis limits an attempt.
	TimeoutMillis int64 `json:"timeout_ms"`
	// Local means that the nodes did not share the directory when the schedule was set.
	Local bool `json:"local,omitempty"`
	// LogEveryMillis is the interval at which the nodes archive their logs in the location; 0: they do not.
	LogEveryMillis int64 `json:"log_every_ms,omitempty"`
}

func millis(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// Every returns the interval; 0 for a cron expression.
func (s *Schedule) Every() time.Duration { return millis(s.EveryMillis) }

// MaxAge returns the age at which backups are deleted; 0: none.
func (s *Schedule) MaxAge() time.Duration { return millis(s.MaxAgeMillis) }

// TimeLimit returns how long an attempt may take.
func (s *Schedule) TimeLimit() time.Duration { return millis(s.TimeoutMillis) }

// Complete checks a schedule from a user and sets its defaults. The syntax of the location and of
// the recipients is left to the caller.
func (s *Schedule) Complete(now time.Time) error {
	s.Cron = strings.TrimSpace(s.Cron)
	switch {
	case s.Location == "" || len(s.Location) > LocationBytesMax:
		return fmt.Errorf("a schedule needs a location of at most %d bytes: a directory, or s3://bucket/prefix", LocationBytesMax)
	case strings.ContainsFunc(s.Location, unicode.IsControl):
		return fmt.Errorf("the location %q has a control character", s.Location)
	case (s.Cron == "") == (s.EveryMillis == 0):
		return errors.New("a schedule needs either an interval (--every) or a cron expression (--cron)")
	case s.Cron == "" && s.Zone != "":
		return errors.New("a time zone applies only to a cron expression; intervals count from midnight UTC")
	case max(s.EveryMillis, s.MaxAgeMillis, s.TimeoutMillis) > millisMax || min(s.EveryMillis, s.MaxAgeMillis, s.TimeoutMillis) < 0:
		return errors.New("durations must be between 0 and 100 years")
	case s.Cron == "" && s.Every() < time.Second:
		return fmt.Errorf("the interval %v is too short; use at least 1s", s.Every())
	case s.LogEveryMillis != 0 && (s.LogEveryMillis < LogEveryMin.Milliseconds() || s.LogEveryMillis > LogEveryMax.Milliseconds()):
		return fmt.Errorf("--log-every must be between %v and %gs, or 0 for no archive", LogEveryMin, LogEveryMax.Seconds())
	case s.Keep < 0 || s.Keep > KeepMax:
		return fmt.Errorf("cannot keep %d backups; the limit is %d", s.Keep, KeepMax)
	case len(s.Recipients) > RecipientsMax:
		return fmt.Errorf("the schedule has %d recipients; the limit is %d", len(s.Recipients), RecipientsMax)
	}
	if s.Cron != "" {
		s.Zone = cmp.Or(s.Zone, "UTC")
		if _, err := cron.Parse(s.Cron, s.Zone); err != nil {
			return err
		}
	}
	s.TimeoutMillis = cmp.Or(s.TimeoutMillis, DefaultTimeLimit.Milliseconds())
	if s.Keep == 0 && s.MaxAgeMillis == 0 {
		s.Keep = DefaultKeep
	}
	if s.Keep == 0 && s.runsOften(now, now.Add(s.MaxAge())) {
		return fmt.Errorf("the schedule makes more than %d backups within the maximum age, "+
			"which is more than it can keep; back up less often, or lower --max-age", KeepMax)
	}
	return nil
}

// runsOften reports whether the schedule runs more than KeepMax times in a period.
func (s *Schedule) runsOften(from, to time.Time) bool {
	for range KeepMax + 1 {
		from = s.next(from)
		if from.After(to) {
			return false
		}
	}
	return true
}

// next returns the first run after a time.
func (s *Schedule) next(after time.Time) time.Time {
	if s.Cron == "" {
		return after.Truncate(s.Every()).Add(s.Every())
	}
	c, err := cron.ParseStored(s.Cron, s.Zone)
	if err != nil { // this node lacks the time zone; too many backups are better than none
		return after.Add(time.Hour)
	}
	return c.Next(after).UTC()
}
