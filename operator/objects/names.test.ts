import { expect, test } from "vitest";
import * as names from "./names.ts";

test("detects swarms whose object names could collide", () => {
  const ends = Object.entries(names).flatMap(([name, of]) =>
    typeof of === "function" && of.length === 1 && /(Name|Service|Secret|Volume|Keys)$/.test(name)
      ? [(of as (swarm: string) => string)("a").slice(1)]
      : [],
  );
  expect(ends.length).toBeGreaterThan(8);
  // An ending that ends in another would give two swarms the same name for an object.
  const shared = ends.flatMap((one) =>
    ends.filter((other) => other !== one && one.endsWith(other)).map((other) => one.slice(0, -other.length)),
  );
  for (const suffix of shared) {
    expect(names.collidingNames("a")).toContain(`a${suffix}`);
    expect(names.collidingNames(`a${suffix}`)).toContain("a");
  }
});

test("no certificate of one swarm has the Secret or the subject of another's", () => {
  const ends = [...names.holders, "operator", "archive"];
  expect(ends.filter((one) => ends.some((other) => one.endsWith(`-${other}`)))).toEqual([]);
});
