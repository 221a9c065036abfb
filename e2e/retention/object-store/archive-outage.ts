/**
 * Stops the archive of audit trails while a swarm is under load, and kills one validator. Payments have to settle as
 * before, and afterwards the archive has to contain every trail, intact and consistent with the others.
 * STORE_OUTAGE_SECONDS sets the duration.
 */
import { join } from "node:path";
import { originOf } from "../../../cli/audit/trail-folders.ts";
import type { Devnet } from "../../../devnet/devnet.ts";
import { verifyEd25519 } from "../../../lib/keys/ed25519.ts";
import { scaledNow, sleepScaled } from "../../../lib/testing/cpu-speed-clock.ts";
import { createTrailCrossCheck } from "../../../protocol/audit/trail/cross-check.ts";
import { mergeTrails, readAll } from "../../../protocol/audit/trail/record-reader.ts";
import { verifyRecords } from "../../../protocol/audit/trail/verification.ts";
import type { ObjectStoreServer } from "../../../testkit/servers/s3.ts";
import type { ObjectStore } from "../../../validator/checkpoint/object-store.ts";
import { openS3Store } from "../../../validator/checkpoint/s3/store.ts";
import { archiveTrails } from "../../../validator/checkpoint/trail-archive.ts";
import type { TrailSource } from "../../../validator/checkpoint/validator-checkpoint-reader.ts";
import { openPayer, startPaymentLoad } from "../../faults/rollouts/chain-independent-payment-sender.ts";
import { startSwarm } from "../../faults/rollouts/harness.ts";

const outageMs = 1_000 * Number(process.env["STORE_OUTAGE_SECONDS"] ?? 15);
const loadIntervalMs = 500;
/** Minimum fraction of the earlier rate while the archive is unavailable and a validator restarts. */
const minRateRatio = 0.7;

/** `bucket` has Object Lock. */
export async function testArchiveOutage(
  { endpoint, region, credentials, signal: signalStore }: Omit<ObjectStoreServer, "createBucket" | "close">,
  bucket: string,
  directory: string,
  portBase: number,
): Promise<string> {
  const store = { bucket, prefix: "", endpoint, region, credentials, now: Date.now };
  const devnet = await startSwarm({ directory: join(directory, "swarm"), portBase }, {}, { direct: true });
  try {
    const [seed = ""] = [...(await devnet.seeds())].flatMap(([bic, secret]) => (bic === "" ? [] : [secret]));
    const load = startPaymentLoad(devnet, await openPayer(devnet, seed), loadIntervalMs);
    const open = (signal?: AbortSignal) =>
      openS3Store({ ...store, objectLock: { mode: "Compliance", days: 1 }, signal });
    await sleepScaled(10_000);
    await archiveDevnetTrails(devnet, open());
    const before = await measureRate(load, 10_000);

    const since = Date.now();
    signalStore("SIGSTOP");
    const refused = await archiveDevnetTrails(devnet, open(AbortSignal.timeout(2_000))).then(
      () => "nothing",
      (error: unknown) => String(error),
    );
    const [one] = devnet.view.seats;
    devnet.killAndHold([one?.identity ?? ""])();
    const during = await measureRate(load, outageMs);
    signalStore("SIGCONT");
    const outageSeconds = Math.round((Date.now() - since) / 1_000);

    const messages = await load.stop();
    const archived = await archiveDevnetTrails(devnet, open());
    const records = await readArchive(open());
    if (during < minRateRatio * before) throw new Error(`${during} messages/s during the outage, ${before} before`);
    return `${outageSeconds} s (${refused}): ${during.toFixed(2)} messages/s, before ${before.toFixed(2)}; ${messages} acknowledged; then ${archived.files} files of ${archived.trails} trails, ${records} records, intact and consistent`;
  } finally {
    signalStore("SIGCONT");
    await devnet.close();
  }
}

async function measureRate(load: { readonly acknowledged: () => number }, ms: number): Promise<number> {
  const [count, began] = [load.acknowledged(), scaledNow()];
  await sleepScaled(ms);
  return (1_000 * (load.acknowledged() - count)) / (scaledNow() - began);
}

function archiveDevnetTrails({ view: { links, seats } }: Devnet, store: ObjectStore) {
  const trailSources = links.map(
    ({ admin }, i): TrailSource => ({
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
  return archiveTrails({
    store,
    chainId: "ab".repeat(32),
    trailSources,
    onProblem,
    signal: new AbortController().signal,
  });
}

/** Number of records of all trails in the archive. */
async function readArchive(store: ObjectStore): Promise<number> {
  const trails = new Map<string, Map<string, Uint8Array>>();
  for await (const { key, size } of store.list("audit/")) {
    const [, folder = "", path = ""] = /^(audit\/\w+\/[^/]+\/\d{6})\/(.+)$/.exec(key) ?? [];
    const files = trails.get(folder) ?? new Map<string, Uint8Array>();
    if (folder !== "") trails.set(folder, files.set(path, (await store.get(key, size)) ?? new Uint8Array(0)));
  }
  const crossCheck = createTrailCrossCheck();
  let records = 0;
  const reading = [...trails.values()].map((contents) => {
    const files = { read: (path: string) => contents.get(path) };
    const options = { files, firstKey: undefined, verifySignature: verifyEd25519 };
    return { origin: originOf(files), records: verifyRecords(options) };
  });
  const verdicts = readAll(mergeTrails(reading), (read) => {
    records += 1;
    crossCheck.addRecord(read);
  });
  for (const { origin, damage } of verdicts) if (damage) throw new Error(`${origin}: ${damage.message}`);
  if (trails.size !== 4) throw new Error(`${trails.size} trails`);
  const [contradiction] = crossCheck.contradictions();
  if (contradiction) throw new Error(`contradicting trails: ${JSON.stringify(contradiction)}`);
  return records;
}
