/** Turns a time zone of this machine's data into the rule that a calendar states, so that validators need no such data. */
import { weekdayNames, type Zone } from "../../protocol/ledger/state/calendar-rule.ts";

/** In this many years, every day of the year falls on every weekday. */
const yearsCompared = 28;

type ClockChange = NonNullable<Zone["daylightSaving"]>["from"];

/** Returns undefined if the zone's clocks follow no yearly rule from `now` on, ms. `name`: an IANA name. */
export function zoneRuleOf(name: string, now: number): Zone | undefined {
  const start = Temporal.Instant.fromEpochMilliseconds(now).toZonedDateTimeISO(name);
  const changes: Temporal.ZonedDateTime[] = [];
  let next = start.getTimeZoneTransition("next");
  for (; next && changes.length < 2 * yearsCompared; next = next.getTimeZoneTransition("next")) changes.push(next);
  if (changes.length === 0) return { offset: start.offset };
  const byOffset = Map.groupBy(changes, ({ offsetNanoseconds }) => offsetNanoseconds);
  const [back = [], forward = []] = [...byOffset].sort(([a], [b]) => a - b).map(([, each]) => each);
  if (back.length !== yearsCompared || forward.length !== yearsCompared) return undefined;
  const [from, until] = [yearlyRuleOf(forward), yearlyRuleOf(back)];
  return from && until && { offset: back[0]!.offset, daylightSaving: { offset: forward[0]!.offset, from, until } };
}

/** Returns the rule of changes that come once a year, on one weekday of the same seven days and at one time. */
function yearlyRuleOf(changes: readonly Temporal.ZonedDateTime[]): ClockChange | undefined {
  const onClocks = changes.map((change) => change.subtract({ seconds: 1 }).toPlainDateTime().add({ seconds: 1 }));
  const first = onClocks[0]!;
  const isYearly = onClocks.every(
    (each, i) =>
      each.year === first.year + i &&
      each.dayOfWeek === first.dayOfWeek &&
      each.toPlainTime().equals(first.toPlainTime()),
  );
  const days = [...new Set(onClocks.map((each) => each.toString().slice(5, 10)))].sort();
  if (!isYearly || days.length !== 7) return undefined;
  return { weekday: weekdayNames[first.dayOfWeek % 7]!, onOrAfter: days[0]!, at: first.toString().slice(11, 16) };
}
