/** Tampers with a long audit trail in every way, and checks that `swarm audit verify` reports each. */
import { beforeAll } from "vitest";
import { bundlePath, tilePath, tileWidth } from "../../../protocol/audit/trail/tiled-merkle-tree.ts";
import { scenario, useLogDirectory } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { type TamperedFiles, type TrailFixture, writeTrailFixture } from "./trail-fixture.ts";
import { expectVerdict } from "./verdict.ts";

const directory = useLogDirectory("tampering-");
let log: TrailFixture;
beforeAll(() => {
  log = writeTrailFixture(directory, sized({ usual: 100_000, long: 1_000_000 }));
});

type Tamper = (log: TrailFixture, bundle: number) => { readonly files: TamperedFiles; readonly verdict: string };

/** Position of the tampered record in its bundle. */
const offset = 100;

function changeBundle(kind: string, change: (entries: Uint8Array[]) => void): Tamper {
  return (log, bundle) => ({
    files: log.modifyBundle(bundle, change),
    verdict: `record ${bundle * tileWidth + offset} ${kind}`,
  });
}

function removeBundles(from: number, until: number): ReturnType<Tamper> {
  const bundles = Array.from({ length: until - from }, (_, i) => from + i);
  const paths = bundles.flatMap((each) => [bundlePath(each), tilePath(0, each)]);
  const verdict = `records ${from * tileWidth} to ${until * tileWidth - 1} cut`;
  return { files: new Map(paths.map((path) => [path, undefined])), verdict };
}

/** Tampering that is detectable from the trail's own files. */
const tamperCases: Readonly<Record<string, Tamper>> = {
  untouched: () => ({ files: new Map(), verdict: "INTACT" }),
  "one byte flipped": changeBundle("changed", (entries) => {
    entries[offset] = Uint8Array.from(entries[offset] ?? [], (byte, i) => (i === 60 ? byte ^ 1 : byte));
  }),
  "one record cut": changeBundle("left-out", (entries) => entries.splice(offset, 1)),
  "two records swapped": changeBundle("reordered", (entries) =>
    entries.splice(offset, 2, ...entries.slice(offset, offset + 2).reverse()),
  ),
  "a segment missing": (_, bundle) => removeBundles(bundle, bundle + 1),
  "its tail cut off": (log, bundle) => removeBundles(bundle, Math.floor(log.size / tileWidth)),
  "its head rolled back": (log) => ({
    files: new Map([["head", log.earlier.get("head")]]),
    verdict: "changed: it was rolled back",
  }),
};

for (const [name, tamper] of Object.entries(tamperCases))
  scenario(name, () => {
    // Near the end, so that nearly everything before it is read.
    const { files, verdict } = tamper(log, Math.floor((0.95 * log.size) / tileWidth));
    return log.withTamperedFiles(files, () => expectVerdict([log.folder], log.genesis, verdict));
  });

scenario("rolled back completely: only another member's trail shows it", async () => {
  const back = log.createRolledBackCopy();
  await expectVerdict([back], log.genesis, "INTACT");
  return expectVerdict([back, log.witness], log.genesis, "cut: the chain anchored them in block");
});

scenario("rewritten by its own validator: the chain shows it, and another member's trail", async () => {
  const anew = log.createRewrittenCopy();
  await expectVerdict([anew], log.genesis, "changed: they are not what the chain anchored in block");
  return expectVerdict([anew, log.witness], log.genesis, "CONTRADICTION");
});
