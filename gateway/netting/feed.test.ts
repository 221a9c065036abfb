import { expect, onTestFinished, test, vi } from "vitest";
import { readDirectory } from "../chain/participant-directory.ts";
import type { FeedSources } from "../delivery/feed-page.ts";
import { createRulebook } from "../iso20022/rulebook.ts";
import { BANKS, testDirectory } from "../testing/directory-fixture.ts";
import { withNettingFeed } from "./feed.ts";
import type { Netting } from "./netting.ts";

test("a reader that stays connected gets a profile's new forms from the release's day on", async () => {
  const release = { scheme: "FedNow", release: "next", source: "a test", from: "2027-11-15" } as const;
  const rulebook = createRulebook({ profiles: [{ ...release, rules: { headerVersion: "head.001.001.04" } }] });
  const institutions = new Map([[BANKS[0], { bic: BANKS[0], profile: "FedNow", rulebook }]]);
  const scopeOf = () => ({ institution: 0, directory: readDirectory(testDirectory()) });
  const entry = { cursor: "1", credits: [], payments: [{ state: "void", references: {}, time: 0 }] };
  const netting = { ofMember: () => ({ readFeed: async () => ({ entries: [entry], prunedUntil: "0" }) }) };
  const sources = { institutions, scopeOf } as unknown as FeedSources;
  const read = withNettingFeed(vi.fn(), netting as unknown as Netting, sources);
  onTestFinished(() => void vi.useRealTimers());
  vi.setSystemTime("2027-11-14T23:59:59Z");
  const headers = [];
  for await (const event of read(0, "netting", { cursor: 0n }, new AbortController().signal)) {
    if (event.kind === "entries") headers.push(/head[\d.]+/.exec([...event.entries[0]!.xml].join(""))?.[0]);
    if (headers.length === 2) break;
    vi.setSystemTime("2027-11-15T00:00:00Z");
  }
  expect(headers).toEqual(["head.001.001.02", "head.001.001.04"]);
});
