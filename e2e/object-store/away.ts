/**
 * Stops the archive of audit trails while a swarm is under load, and kills one validator. Payments have to settle as
 * before, and afterwards the archive has to contain every trail, intact and consistent with the others.
 * STORE_AWAY_SECONDS sets the duration.
 */
import { join } from "node:path";
import { originOf } from "../../cli/audit/trails.ts";
import type { Fleet } from "../../devnet/fleet.ts";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { elapse, machineTime } from "../../lib/testing/machine-speed.ts";
import { readAll, readTogether } from "../../protocol/audit/reader.ts";
import { createStories } from "../../protocol/audit/stories.ts";
import { verifyRecords } from "../../protocol/audit/verify.ts";
import { openS3Store } from "../../validator/checkpoint/s3-store.ts";
import type { Witness } from "../../validator/checkpoint/source.ts";
import type { ObjectStore } from "../../validator/checkpoint/store.ts";
import { fileTrails } from "../../validator/checkpoint/trails.ts";
import { openPayer, startPaying } from "../rollouts/payments.ts";
import { startSwarm } from "../rollouts/swarm.ts";
import type { ObjectStoreServer } from "./server.ts";

const awayMs = 1_000 * Number(process.env["STORE_AWAY_SECONDS"] ?? 15);
const everyMs = 500;
/** Least share of the earlier rate that is allowed while the archive is unavailable and a validator restarts. */
const leastShare = 0.7;

/** `bucket` has Object Lock. */
export async function archiveAway(
  { endpoint, region, credentials, signal: tell }: Omit<ObjectStoreServer, "createBucket" | "close">,
  bucket: string,
  directory: string,
  portBase: number,
): Promise<string> {
  const store = { bucket, prefix: "", endpoint, region, credentials, now: Date.now };
  const fleet = await startSwarm({ directory: join(directory, "swarm"), portBase }, {}, { direct: true });
  try {
    const [seed = ""] = [...(await fleet.seeds())].flatMap(([bic, secret]) => (bic === "" ? [] : [secret]));
    const load = startPaying(fleet, await openPayer(fleet, seed), everyMs);
    const open = (signal?: AbortSignal) =>
      openS3Store({ ...store, objectLock: { mode: "Compliance", days: 1 }, signal });
    await elapse(10_000);
    await file(fleet, open());
    const before = await rateOver(load, 10_000);

    const since = Date.now();
    tell("SIGSTOP");
    const refused = await file(fleet, open(AbortSignal.timeout(2_000))).then(
      () => "nothing",
      (error: unknown) => String(error),
    );
    const [one] = fleet.view.seats;
    fleet.hold([one?.identity ?? ""])();
    const during = await rateOver(load, awayMs);
    tell("SIGCONT");
    const away = Math.round((Date.now() - since) / 1_000);

    const messages = await load.stop();
    const filed = await file(fleet, open());
    const records = await readArchive(open());
    if (during < leastShare * before) throw new Error(`${during} messages/s while it was away, ${before} before`);
    return `${away} s (${refused}): ${during.toFixed(2)} messages/s, before ${before.toFixed(2)}; ${messages} acknowledged; then ${filed.files} files of ${filed.trails} trails, ${records} records, whole and one story`;
  } finally {
    tell("SIGCONT");
    await fleet.close();
  }
}

async function rateOver(load: { readonly acknowledged: () => number }, ms: number): Promise<number> {
  const [count, began] = [load.acknowledged(), machineTime()];
  await elapse(ms);
  return (1_000 * (load.acknowledged() - count)) / (machineTime() - began);
}

function file({ view: { links, seats } }: Fleet, store: ObjectStore) {
  const witnesses = links.map(
    ({ admin }, i): Witness => ({
      name: seats[i]?.name ?? "",
      async *readTrail({ trail, from }, signal) {
        for await (const { next, ...each } of admin.readTrail({ trail, from: BigInt(from) }, { signal }))
          yield { ...each, next: Number(next) };
      },
    }),
  );
  const onProblem = ({ message }: { readonly message: string }) => {
    throw new Error(message);
  };
  return fileTrails({ store, chainId: "ab".repeat(32), witnesses, onProblem, signal: new AbortController().signal });
}

/** Number of records of all trails in the archive. */
async function readArchive(store: ObjectStore): Promise<number> {
  const trails = new Map<string, Map<string, Uint8Array>>();
  for await (const { key, size } of store.list("audit/")) {
    const [, folder = "", path = ""] = /^(audit\/\w+\/[^/]+\/\d{6})\/(.+)$/.exec(key) ?? [];
    const files = trails.get(folder) ?? new Map<string, Uint8Array>();
    if (folder !== "") trails.set(folder, files.set(path, (await store.get(key, size)) ?? new Uint8Array(0)));
  }
  const stories = createStories();
  let records = 0;
  const reading = [...trails.values()].map((contents) => {
    const files = { read: (path: string) => contents.get(path) };
    const options = { files, firstKey: undefined, verifySignature: verifyEd25519 };
    return { origin: originOf(files), records: verifyRecords(options) };
  });
  const verdicts = readAll(readTogether(reading), (read) => {
    records += 1;
    stories.heed(read);
  });
  for (const { origin, damage } of verdicts) if (damage) throw new Error(`${origin}: ${damage.message}`);
  if (trails.size !== 4) throw new Error(`${trails.size} trails`);
  const [contradiction] = stories.contradictions();
  if (contradiction) throw new Error(`two stories: ${JSON.stringify(contradiction)}`);
  return records;
}
