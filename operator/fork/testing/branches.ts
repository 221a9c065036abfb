/** Chains of one genesis whose members sign anything: real headers, keys and certificates. */

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { trustGenesis } from "../../../client/trusted-chain.ts";
import { sealBlock } from "../../../protocol/codec/block.ts";
import type { Block } from "../../../protocol/consensus/types.ts";
import { digest, height, seatIndex, view } from "../../../protocol/consensus/types.ts";
import { type BlsSigner, blsSigner, memberKeys } from "../../../protocol/crypto/bls.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { assembleCertificate } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import { canonicalJson } from "../../../protocol/ledger/genesis.ts";
import { type FinalityDocument, finalityDocument } from "../../../protocol/ledger/proofs/finality-proof.ts";
import type { TrustAnchor } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { testGenesis } from "../../../protocol/ledger/testing/chain.ts";

const hashOf = (text: string) => sha256(new TextEncoder().encode(text));
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");

const signers: readonly BlsSigner[] = [0, 1, 2, 3].map((i) => blsSigner(hashOf(`member ${i}`)));
const regions = ["eu-west", "us-east", "ap-south", "eu-north"] as const;
const { genesis } = testGenesis({
  members: signers.map((signer, i) => {
    const peerKey = hashOf(`peer ${i}`);
    return {
      id: `seat-${i}`,
      power: 1,
      region: regions[i] ?? "eu-west",
      zones: ["EU"],
      blsKey: hex(signer.publicKey),
      peerKey: hex(peerKey),
      proofOfPossession: hex(signer.provePossession(peerKey)),
    };
  }),
});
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
      epoch: anchor.config.epoch,
      view: view(at + later),
      height: height(at),
      parentView: parent?.header.view ?? view(0),
      parent: parent?.hash ?? anchor.config.chainId,
      time: genesis.time + at * 1_000,
      proposer: seatIndex(0),
      closing: closing && at === length,
      rootHeight: height(at - 1),
      root: digest(hex(hashOf(`${name} ${at}`))),
    };
    blocks.push(sealBlock(header, { batches: [], governance: [], coverage: [] }, undefined));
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
  const { header, hash } = blocks.at(-1) as Block;
  const ballot = { kind: "finalize", epoch: header.epoch, view: header.view, block: hash } as const;
  const votes = by.map((seat) => {
    const signature = (signers[seat] as BlsSigner).signBallot(anchor.config, ballot);
    return { ...ballot, signer: seatIndex(seat), signature };
  });
  const made = assembleCertificate(memberKeys(anchor.config), ballot, votes);
  if (made.kind === "bad") throw new Error("the votes do not verify");
  const headers = blocks.map((block) => block.header);
  return finalityDocument({ headers, finalization: made.certificate, handovers: [] });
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
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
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
