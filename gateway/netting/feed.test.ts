import { expect, onTestFinished, test, vi } from "vitest";
import { readDirectory } from "../chain/participant-directory.ts";
import { formatResume, type Resume, resumeAfter } from "../delivery/feed-cursor.ts";
import type { FeedSources } from "../delivery/feed-page.ts";
import { createRulebook } from "../iso20022/rulebook.ts";
import { BANKS, testDirectory } from "../testing/directory-fixture.ts";
import { uetrAt } from "../testing/pacs008-fixtures.ts";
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

test("a webhook's cursor with a lane continues with just the entries that it lacks", async () => {
  const scopeOf = () => ({ institution: 0, directory: readDirectory(testDirectory()) });
  const payments = [{ state: "received", references: { currency: 978, uetr: uetrAt(1) }, time: 0 }];
  const credits = [{ amount: 1, content: "", leaf: "" }];
  const all = [1, 2, 1, 2, 1, 2].map((sender, at) => ({
    cursor: `${at + 1}`,
    sender: BANKS[sender],
    credits,
    payments,
  }));
  const readFeed = async ({ after }: { after: string }) => ({ entries: all.slice(Number(after)), prunedUntil: "0" });
  const netting = { ofMember: () => ({ readFeed }) } as unknown as Netting;
  const read = withNettingFeed(vi.fn(), netting, { institutions: new Map(), scopeOf } as unknown as FeedSources);
  async function entriesAfter(resume: Resume, options = {}) {
    const found: string[] = [];
    for await (const event of read(0, "netting", resume, new AbortController().signal, options)) {
      if (event.kind !== "entries") break;
      found.push(...event.entries.map((entry) => `${entry.position}: ${formatResume(resumeAfter(entry))}`));
    }
    return found;
  }
  expect(await entriesAfter({ cursor: 4n, behind: [[1, 1n]] })).toEqual(["3: 4.1-3", "5: 5", "6: 6"]);
  expect(await entriesAfter({ cursor: 2n }, { sender: 2 })).toEqual(["4: 4", "6: 6"]);
  const atEnd = await read(0, "netting", { cursor: 9n, behind: [[1, 6n]] }, new AbortController().signal).next();
  expect(atEnd.value).toEqual({ kind: "progress", cursor: 9n, isCurrent: true });
});
