/** Archivers in temporary folders, and a validator's server for a chain that tests can age. All end with the test. */

import { renameSync, rmSync, writeFileSync } from "node:fs";
import { expect, onTestFinished } from "vitest";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { checkMessage, messageHash, messageIdHash } from "../../../protocol/codec/payment-message.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { canonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import { type BlockRange, encodeRange } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { decodeProof, verifyProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import type { Genesis } from "../../../protocol/ledger/state/genesis.ts";
import type { SomeControls } from "../../../protocol/ledger/state/institutions/controls.ts";
import { dateAt } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { delegating, testGenesis } from "../../../protocol/ledger/testing/chain.ts";
import { createSignedChain, membersNamed, type SignedChain } from "../../../protocol/ledger/testing/signed-chain.ts";
import { GetMessageResponse_State as State } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { BlockPrunedError } from "../../../validator/driver/service-interfaces.ts";
import {
  createMessages,
  type MessageOptions,
  signerNamed,
} from "../../../validator/driver/testing/payment-messages.ts";
import {
  createClients,
  scriptedHost,
  scriptedServices,
  startTestServer,
} from "../../../validator/rpc/testing/servers.ts";
import type { ArchiveReport } from "../../../validator/storage/history/archive-progress.ts";
import { startArchiver } from "../archiver.ts";
import type { ArchiverSettings } from "../config.ts";

export const settingsFor = (genesis: Genesis, urls: readonly string[], folder: string): ArchiverSettings => ({
  genesis: canonicalJson(genesis),
  validators: urls.map((url, i) => ({ identity: `seat-${i}`, url })),
  destination: { directory: folder },
  keys: { directory: folder },
  intervalSeconds: 3_600,
});

/** Makes every access to a store fail. Returns a function that brings it back. */
export function takeAway(folder: string) {
  renameSync(folder, `${folder}.away`);
  writeFileSync(folder, "");
  return () => {
    rmSync(folder);
    renameSync(`${folder}.away`, folder);
  };
}

/** Returns a chain whose banks all begin with these controls. Another `name` gives another chain. */
export function createControlledChain(controls: SomeControls, name = "seat"): SignedChain {
  const institutions = delegating().institutions!.map((bank) => ({ ...bank, controls }));
  return createSignedChain(testGenesis({ members: membersNamed(name), institutions }));
}

/** The chain that was served last, by the text of its genesis. */
const servedChains = new Map<string, SignedChain>();

/** The archiver's clock shows the time of its chain, if that is served. */
export async function runArchiver(settings: ArchiverSettings | (() => ArchiverSettings)) {
  const { genesis } = typeof settings === "function" ? settings() : settings;
  const archiver = await startArchiver(settings, undefined, servedChains.get(genesis)?.now);
  onTestFinished(archiver.stop);
  return { ...archiver, client: createClients(`http://127.0.0.1:${archiver.port}`).settlement };
}

export async function serveChain(chain = createSignedChain()) {
  servedChains.set(canonicalJson(chain.genesis), chain);
  const delegate = signerNamed("any");
  const made = createMessages({ chainId: chain.chainId, institutions: [delegate], delegate, wall: chain.now });
  const payloads = new Map<string, Uint8Array>();
  const reports: ArchiveReport[] = [];
  const faults = { keptFrom: 1, provesHeaders: true, tamper: (range: BlockRange) => range };
  const { services } = scriptedServices();
  const { url, rpc } = await startTestServer(
    scriptedHost({
      ...services,
      status: () => ({
        ...services.status(),
        settledHeight: chain.ledger().executed.height,
        archive: reports.at(-1) && {
          ...reports.at(-1)!,
          firstHeight: reports.at(-1)!.firstHeight ?? 0,
          highest: reports.at(-1)!.height,
          signers: reports.at(-1)!.signers ?? [],
          wrappingKeys: [],
          pending: false,
        },
      }),
      directory: () => ({ ...services.directory(), chainId: chain.chainId }),
      async blockRange({ first, knownDirectory, withFinalBlocks }) {
        const top = chain.ledger().executed.height;
        if (first < faults.keptFrom) throw new BlockPrunedError(faults.keptFrom);
        if (first > top) return undefined;
        const range = faults.tamper(chain.range(first));
        return {
          range: encodeRange(range),
          ...(withFinalBlocks && faults.provesHeaders && { finalBlocks: chain.finalBlocks(range) }),
          handovers: [],
          ...chain.ledger().directoryProof(top, knownDirectory)!,
        };
      },
      async *privatePayloads(wanted) {
        for (const { message } of wanted) yield { message, content: payloads.get(toHex(message)) ?? new Uint8Array(0) };
      },
      reportArchive: async (report) => void reports.push(report),
    }),
  );
  onTestFinished(rpc.close);

  /** Executes a message of institution 0 to institution 1 in a block of its own. */
  function pay(id: string, changes: Partial<MessageOptions> = {}) {
    // Its block comes a second from now, which may be on the next day.
    const valueDate = dateAt(chain.now() + 1_000);
    const options = { id, private: `IBAN of ${id}`, creditor: 2, valueDate, ...changes };
    const signed = made.message(options);
    const [name, content] = [messageHash(signed), made.privateOf(options)!];
    payloads.set(toHex(name), content);
    const height = BigInt(chain.execute([unwrap(checkMessage(signed))]));
    return {
      height,
      messages: [name],
      content,
      messageIdHash: messageIdHash(id),
      uetr: made.uetr(id, 0),
      second: made.reference(id, 0),
    };
  }
  /** Governance sets controls of the bank that `pay` debits. */
  const setControls = (controls: SomeControls) =>
    chain.execute([], [{ kind: "set-controls", bic: "QSWADEFFXXX", controls }]);
  return { chain, url, pay, setControls, payloads, reports, faults };
}

export type ServedChain = Awaited<ReturnType<typeof serveChain>>;

/** Checks a payment's status, private payload and proof, which must be signed at the chain's present time. */
export async function expectServed(
  { client }: Pick<Awaited<ReturnType<typeof runArchiver>>, "client">,
  chain: SignedChain,
  paid: ReturnType<ServedChain["pay"]>,
): Promise<void> {
  const settled = { state: State.SETTLED, height: paid.height };
  expect(await client.getPayment(paid)).toMatchObject({ ...settled, reason: 0 });
  expect(await client.getMessage(paid)).toMatchObject(settled);
  expect((await client.getPrivate(paid)).contents.map(toHex)).toEqual([toHex(paid.content)]);
  const { proof } = await client.getProof(paid);
  const now = chain.now();
  expect(unwrap(decodeProof(proof)).header.time).toBeGreaterThan(now);
  expect(verifyProof(proof, { ...chain.anchor, time: now }, { now })).toMatchObject({
    kind: "settled",
    creditorBic: "QSWBUS33XXX",
  });
}
