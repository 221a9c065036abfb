import { type TrustedChain, trustAnchorFile, verifyOffline } from "../../../client/trusted-chain.ts";
import { formatMinorUnits } from "../../../gateway/iso20022/money.ts";
import type { UetrKind } from "../../../gateway/iso20022/shown-ids.ts";
import { readRecord } from "../../../protocol/codec/payment-message.ts";
import { bicsOf, decodeProof, type Proof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { parseHandoverSet } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { currencyByNumber } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { fetchProof } from "../../client/fetch-payment-proof.ts";
import type { LiveSwarm } from "../../live/observer.ts";
import { hex } from "../../live/seat-status.ts";
import { groupThousands } from "../../output/terminal-formatting.ts";
import type { ConsoleProof, ConsoleProofStep } from "../data-source.ts";

/** The message of each of the console's types that has a UETR of its own. */
const kinds: Readonly<Record<string, UetrKind>> = {
  transfer: "pacs.008",
  instant: "pacs.008",
  interbank: "pacs.009",
  liquidity: "camt.050",
};

const requestProof = ({ links }: LiveSwarm, uetr: string, type = "") =>
  fetchProof(
    links.map(({ settlement }) => settlement),
    uetr,
    { type: Object.hasOwn(kinds, type) ? kinds[type] : undefined },
  );

/** Returns the proof's canonical bytes; `undefined` when there is none. */
export async function fetchProofBytes(
  swarmView: LiveSwarm,
  uetr: string,
  type?: string,
): Promise<Uint8Array | undefined> {
  const proof = await requestProof(swarmView, uetr, type);
  return proof.kind === "proof" ? proof.bytes : undefined;
}

/** Returns the explanation that the page shows. */
export async function explainProof(swarmView: LiveSwarm, uetr: string, type?: string): Promise<ConsoleProof> {
  const proof = await requestProof(swarmView, uetr, type);
  switch (proof.kind) {
    case "unreachable":
      return { kind: "none", reason: "Too few validators answer. Try again." };
    case "none":
      return { kind: "none", reason: `There is no proof: ${proof.reason}` };
    case "proof": {
      const trusted = trustAnchorFile(swarmView.trust().anchor);
      if (!trusted) return { kind: "none", reason: "The operator has not published a trust anchor yet." };
      const decoded = decodeProof(proof.bytes);
      if (decoded.kind === "refused") return { kind: "none", reason: "The validator returned a malformed proof." };
      const verdict = verifyOffline(proof.bytes, trusted);
      const verified = verdict.kind === "settled";
      return {
        kind: "proof",
        uetr,
        verified,
        verdict: verified
          ? "This payment is settled: every link holds."
          : `The proof ${verdict.undecided ? "cannot be verified" : "does not hold"}: ${verdict.reason}.`,
        bytes: proof.bytes.length,
        steps: stepsOf(decoded.value, trusted),
      };
    }
  }
}

/** Returns the five steps of the proof, each of which leads to the next. */
function stepsOf(proof: Proof, genesis: TrustedChain): readonly ConsoleProofStep[] {
  const { header } = proof;
  const payment = readRecord(proof.record, 0);
  const currency = currencyByNumber(payment.currency);
  const amount = groupThousands(formatMinorUnits(BigInt(payment.amount), currency?.digits ?? 0));
  const { debtorBic, creditorBic } = bicsOf(proof);
  return [
    {
      title: "Receipt",
      description: `${amount} ${currency?.code ?? payment.currency} from ${debtorBic} to ${creditorBic}: settled.`,
      facts: [
        { label: "Block", value: String(proof.height) },
        { label: "Payment of its message", value: `${proof.position - proof.first + 1} of ${proof.payments}` },
        { label: "Receipts root", value: hex(proof.receiptsRoot) },
      ],
    },
    {
      title: "State root",
      description: `The block's receipts are in the history that the state after block ${header.rootHeight} commits to.`,
      facts: [
        { label: "State root", value: header.root },
        { label: "After block", value: String(header.rootHeight) },
      ],
    },
    {
      title: "Header",
      description: `Block ${header.height} names that state root.`,
      facts: [
        { label: "Block hash", value: proof.finalization.block },
        { label: "View and epoch", value: `${header.view}, ${header.epoch}` },
        { label: "Block time", value: new Date(header.time).toISOString() },
      ],
    },
    certificateStep(proof),
    setStep(proof, genesis),
  ];
}

function certificateStep(proof: Proof): ConsoleProofStep {
  const { finalization, coverage } = proof;
  const { members = [], requiredRegions = {} } = parseHandoverSet(proof) ?? {};
  const signers = finalization.signers.map((seat) => members[seat]);
  const power = signers.reduce((sum, member) => sum + (member?.power ?? 0), 0);
  const total = members.reduce((sum, { power: each }) => sum + each, 0);
  const regions = new Set(signers.map((member) => member?.region)).size;
  const required = Object.keys(requiredRegions).length - coverage.degraded.length;
  return {
    title: "Certificate",
    description: `${power} of ${total} votes finalize that block, from ${regions} regions; settlement needs ${required}.`,
    facts: [
      {
        label: "Signed by",
        value: signers.map((member, i) => member?.id ?? `seat ${finalization.signers[i]}`).join(", "),
      },
      { label: "Aggregate signature, BLS12-381", value: shorten(hex(finalization.signature)) },
    ],
  };
}

function setStep({ header, handovers }: Proof, { anchor, chainId }: TrustedChain): ConsoleProofStep {
  const { members, faultModel, epoch } = anchor.config;
  return {
    title: "Validator set",
    description:
      header.epoch === epoch
        ? `The signers' keys are those of the trust anchor: ${members.length} members, ${faultModel} faults.`
        : `The set of epoch ${header.epoch} is trusted through the anchor's, of epoch ${epoch}.`,
    facts: [
      { label: "Chain", value: chainId },
      { label: "Epoch", value: String(header.epoch) },
      ...(handovers.length > 0 ? [{ label: "Handovers", value: String(handovers.length) }] : []),
    ],
  };
}

/** Shortens a value so that it can still be recognized; the download has the whole one. */
const shorten = (value: string) => `${value.slice(0, 32)}…${value.slice(-16)}`;
