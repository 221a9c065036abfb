import { expect, test } from "vitest";
import * as names from "./names.ts";

test("detects swarms whose object names could collide", () => {
  const ends = Object.entries(names).flatMap(([name, of]) =>
    typeof of === "function" && of.length === 1 && /(Name|Service|Secret|Volume|Keys)$/.test(name)
      ? [(of as (swarm: string) => string)("a").slice(1)]
      : [],
  );
  expect(ends.length).toBeGreaterThan(8);
  // `a-operator-tls` is a name of swarm `a`, and of swarm `a-operator`.
  const shared = ends.flatMap((one) =>
    ends.filter((other) => other !== one && one.endsWith(other)).map((other) => one.slice(0, -other.length)),
  );
  expect(shared).toContain("-checkpoint");
  for (const suffix of shared) {
    expect(names.collidingNames("a")).toContain(`a${suffix}`);
    expect(names.collidingNames(`a${suffix}`)).toContain("a");
  }
});
