package sierradb

import "time"

const secondsPerDay = 24 * 60 * 60

// checkUnit rejects a duration that looks like a bare number of seconds, which Go takes for nanoseconds. The shortest
// duration and whole microseconds pass, because applications use them to mean "at once".
func checkUnit(subject string, duration time.Duration) error {
	if duration > time.Nanosecond && duration <= secondsPerDay && duration%time.Microsecond != 0 {
		return invalidArgument("%s got %v: for seconds, pass %d*time.Second", subject, duration, int64(duration))
	}
	return nil
}
