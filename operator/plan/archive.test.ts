import { expect, test } from "vitest";
import { summarizeArchive } from "./archive.ts";

test("one validator cannot make the archive look current, or failing", () => {
  const report = (lag: number, problem = "") => ({
    blockTime: 1e9,
    archive: { height: 5, time: 1e9 - lag, problem, pending: false },
  });
  expect(summarizeArchive([report(0), report(1e6), report(1e6)]).state).toBe("Behind");
  expect(summarizeArchive([report(0), report(0, "a lie"), report(0)]).state).toBe("Current");
  expect(summarizeArchive([report(0, "no bucket"), report(0), report(0, "no bucket")])).toEqual({
    state: "Failing",
    message: "no bucket",
  });
  expect(summarizeArchive([{}]).state).toBe("Unknown");
});
