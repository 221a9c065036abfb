import { expect, test } from "vitest";
import { createCorruptSeats } from "./corrupt-seats.ts";

test("a seat is remembered for five minutes after its corrupt identity has gone", () => {
  let now = 0;
  const seats = createCorruptSeats(() => now);
  const targets = [
    { identity: "ann-g1", seat: "ann" },
    { identity: "bob-g1", seat: "bob" },
  ];
  seats.note(targets, [{ identity: "ann-g1", storageCorrupt: true }, { identity: "bob-g1" }]);
  now = 5 * 60_000;
  seats.note([{ identity: "ann-g2", seat: "ann" }], [{ identity: "ann-g2" }]);
  expect(seats.recent()).toEqual(["ann"]);
  now += 1;
  expect(seats.recent()).toEqual([]);
});
