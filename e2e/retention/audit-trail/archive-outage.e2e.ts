/**
 * Runs a swarm for ten minutes of virtual time without an archive, with the shipped driver and storage. Meanwhile one member is
 * killed in the middle of a segment, and the disk of another is full for a minute.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { archiveSwarmTrails } from "../../../archive/checkpoint/testing/recorded-checkpoint.ts";
import { openDirectoryStore } from "../../../archive/stores/directory-store.ts";
import { openTrailFolder } from "../../../cli/audit/trail-folders.ts";
import { verifyEd25519 } from "../../../lib/keys/ed25519.ts";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import { extractSearchFields } from "../../../protocol/audit/search-fields.ts";
import { readRecords, verifyTrail } from "../../../protocol/audit/trail/verification.ts";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { createSwarm, type Swarm } from "../../../validator/driver/testing/swarm.ts";
import { expectVerdict } from "./verdict.ts";

const outageMinutes = 10;
const submitMs = 500;
const publishMs = 5_000;
const minuteMs = 60_000;
const paymentsPerMessage = 10;

scenario("ten minutes without an archive, a validator killed and a disk full meanwhile", async () => {
  const directory = temporaryFolder();
  const swarm = createSwarm({ seed: 1, trails: true });
  const archive = join(directory, "archive");
  const genesis = join(directory, "genesis.json");
  writeFileSync(genesis, canonicalJson(swarm.chain.genesis));
  await swarm.startAll();
  const load = createPaymentLoad(swarm);
  const before = await load.minute();
  const store = openDirectoryStore(archive);
  await archiveSwarmTrails(swarm, store);

  const minutes: number[] = [];
  for (let minute = 0; minute < outageMinutes; minute++) {
    if (minute === 2) {
      // Its newest records are only in the log, and their segment is open.
      swarm.crash(1);
      await swarm.start(1);
    }
    if (minute === 5) swarm.nodes[2]!.disk.failing = "no-space";
    if (minute === 6) swarm.nodes[2]!.disk.failing = undefined;
    minutes.push(await load.minute());
  }
  const slowest = Math.min(...minutes);
  if (slowest < before) throw new Error(`${minutes} payments a minute, ${before} before`);
  const votingEvents = swarm.nodes[2]!.events.flatMap((event) => (event.kind === "voting" ? [event] : []));
  const stopped = votingEvents.find(({ allowed, reason }) => !allowed && reason.includes("no-space"));
  if (!stopped || !votingEvents.at(-1)?.allowed) throw new Error(`its disk was full: ${JSON.stringify(votingEvents)}`);

  const { trails, files } = await archiveSwarmTrails(swarm, store);
  const relied = [0, 1, 2, 3].reduce(
    (sum, node) => sum + verifyProposalsPrecedeVotes(join(archive, folderOf(swarm, node))),
    0,
  );
  await expectVerdict([archive], genesis, "INTACT");
  return `${slowest} payments in the slowest minute; ${files} files of ${trails} trails, with what ${relied} votes relied on`;
});

const folderOf = ({ chain }: Swarm, node: number) => `audit/${chain.chainId}/seat-${node}/000001`;

/** Submits payments to the two members that stay up. */
function createPaymentLoad(swarm: Swarm): { minute(): Promise<number> } {
  let sent = 0;
  return {
    async minute() {
      const settled = swarm.settled(0);
      for (let at = submitMs; at <= minuteMs; at += submitMs) {
        const message = swarm.message({ id: `payment ${sent}`, payments: paymentsPerMessage, amount: 1 });
        swarm.submit(sent++ % 2 === 0 ? 0 : 3, message);
        await swarm.world.until(() => false, submitMs);
        // Fails while the disk is full; the next publication includes everything.
        if (at % publishMs === 0) for (const { store } of swarm.nodes) store?.trail?.publish().catch(() => {});
      }
      return swarm.settled(0) - settled;
    },
  };
}

/** Returns the number of the member's votes for blocks. Throws if the proposal of one is not recorded before the vote. */
function verifyProposalsPrecedeVotes(folder: string): number {
  const files = openTrailFolder(folder);
  const verdict = verifyTrail({ files, firstKey: undefined, verifySignature: verifyEd25519 });
  const proposed = new Set<string | undefined>();
  let votes = 0;
  readRecords(files, verdict, (record, entry) => {
    const { what, vote, block } = extractSearchFields(record);
    if (what === "proposal") proposed.add(block);
    if (what === "records-missing") throw new Error(`${folder}: record ${entry} says that others are missing`);
    if (what !== "vote" || record.direction !== "sent" || (vote !== "notarize" && vote !== "finalize")) return;
    if (!proposed.has(block)) throw new Error(`${folder}: the vote in record ${entry} relied on more`);
    votes += 1;
  });
  return votes;
}
