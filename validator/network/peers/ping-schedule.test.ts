import { expect, test } from "vitest";
import { maxPingsPerInterval, pingSpreadMs } from "../limits.ts";
import { selectPings } from "./ping-schedule.ts";

test.each([3, 32, 149, 255])("%i peers are pinged in turns, and one that owes an answer every time", (count) => {
  const peers = Array.from({ length: count }, (_, i) => ({ pingedAt: 0, unanswered: Number(i === 1) }));
  for (let now = 1_000; now < 30_000; now += 1_000) {
    const selected = selectPings(peers);
    expect(selected.length).toBeLessThanOrEqual(maxPingsPerInterval + 1);
    expect(selected).toContain(peers[1]);
    for (const peer of selected) peer.pingedAt = now;
    expect(now - Math.min(...peers.map(({ pingedAt }) => pingedAt))).toBeLessThanOrEqual(pingSpreadMs(count));
  }
});
