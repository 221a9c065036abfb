/** Chains of one genesis whose members sign anything: real headers, keys and certificates. */

import { createServer } from "node:http";
import { trustGenesis } from "../../../../client/trusted-chain.ts";
import { listenLocally } from "../../../../lib/testing/free-port.ts";
import { toHex } from "../../../../protocol/codec/binary-reader-writer.ts";
import { blockWith } from "../../../../protocol/codec/testing/builders.ts";
import type { Block } from "../../../../protocol/consensus/types.ts";
import { digest, height, view } from "../../../../protocol/consensus/types.ts";
import { sha256 } from "../../../../protocol/crypto/hash.ts";
import { canonicalJson } from "../../../../protocol/ledger/canonical-json.ts";
import { type FinalityDocument, finalityDocument } from "../../../../protocol/ledger/proofs/finality-proof.ts";
import type { TrustAnchor } from "../../../../protocol/ledger/proofs/settlement-proof.ts";
import { testGenesis } from "../../../../protocol/ledger/testing/chain.ts";
import { finalizationOf, memberNamed } from "../../../../protocol/ledger/testing/signed-chain.ts";

const hashOf = (text: string) => sha256(new TextEncoder().encode(text));

const regions = ["eu-west", "us-east", "ap-south", "eu-north"];
const { genesis } = testGenesis({ members: regions.map((region, i) => ({ ...memberNamed(`seat-${i}`, i), region })) });
export const genesisDocument: string = canonicalJson(genesis);
const trusted = trustGenesis(genesisDocument);
if (trusted.kind === "invalid") throw new Error(trusted.reason);
export const anchor: TrustAnchor = trusted.genesis.anchor;

export interface Branch {
  /** All blocks from height 1 on. */
  readonly blocks: readonly Block[];
  /** The proof of the block at a height, signed by the branch's signers; 0 means the newest. */
  readonly show: (height: number) => FinalityDocument | undefined;
}

interface BranchOptions {
  readonly length: number;
  /** Blocks to continue from; without them the branch starts at genesis. */
  readonly after?: readonly Block[];
  /** Seats that sign. */
  readonly by?: readonly number[];
  /** Offset of the views of new blocks, which otherwise equal their heights. */
  readonly later?: number;
  /** Whether the last block closes the epoch, or carries the one that did. */
  readonly closing?: boolean;
}

/** Builds a branch; different names give different blocks. */
export function branch(
  name: string,
  { length, after = [], by = [0, 1, 2], later = 0, closing = false }: BranchOptions,
): Branch {
  const blocks = [...after];
  while (blocks.length < length) {
    const parent = blocks.at(-1);
    const at = blocks.length + 1;
    const header = {
      chainId: anchor.config.chainId,
      view: view(at + later),
      height: height(at),
      parentView: parent?.header.view ?? view(0),
      parent: parent?.hash ?? anchor.config.chainId,
      time: genesis.time + at * 1_000,
      closing: closing && at === length,
      rootHeight: height(at - 1),
      root: digest(toHex(hashOf(`${name} ${at}`))),
    };
    blocks.push(blockWith(header));
  }
  return {
    blocks,
    show(wanted) {
      const block = blocks[(wanted || length) - 1];
      return block && proofOf([block], by);
    },
  };
}

/** Proves consecutive blocks, the last one signed by these seats. */
export function proofOf(blocks: readonly Block[], by: readonly number[]): FinalityDocument {
  const finalization = finalizationOf(anchor.config, blocks.at(-1)!, by);
  const headers = blocks.map((block) => block.header);
  return finalityDocument({ headers, finalization, handovers: [] });
}

/** Replaces the signature with that of another block, so that no quorum has signed this one. */
export function forged(proof: FinalityDocument, other: FinalityDocument): FinalityDocument {
  const certificate = proof.finalization.slice(0, -2 * 96);
  return { ...proof, finalization: certificate + other.finalization.slice(-2 * 96) };
}

/** Serves blocks on the loopback address, as a validator's metrics port does. */
export async function serveBlocks(show: Branch["show"]) {
  const server = createServer((request, response) => {
    const url = new URL(request.url ?? "", "http://any");
    const proof = url.pathname === "/final-block" ? show(Number(url.searchParams.get("height"))) : undefined;
    response.writeHead(proof ? 200 : 404, { "content-type": "application/json" }).end(JSON.stringify(proof));
  });
  const port = await listenLocally(server);
  return {
    port,
    url: `http://127.0.0.1:${port}`,
    close: () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}
