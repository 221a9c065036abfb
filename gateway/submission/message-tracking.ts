import type { Validator } from "../../client/validator-pool.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { hashEntry, readEntryFields } from "../../protocol/codec/payment-bundle.ts";
import {
  creditBundle,
  creditTransfer,
  entryLength,
  messageHash,
  parseMessage,
  recordLength,
} from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, encodePrivatePayload, privateLeaf } from "../../protocol/codec/private-payload.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { findPriorSubmission } from "../chain/message-lookup.ts";
import type { Directory } from "../chain/participant-directory.ts";
import {
  paymentsDigest,
  type SignedMessage,
  signMessage,
  type UnsignedMessage,
  zoneIndex,
} from "../chain/signed-message-builder.ts";
import type { SubmitOptions, SubmitResult } from "../chain/validator-client.ts";
import type { SentMessage } from "../store/outbox.ts";
import { type BundledPayment, splitBundle } from "./payment-bundler.ts";
import { type ClientInstitution, type Sender, type SubmissionOptions, signingKeysOf } from "./pre-signing-checks.ts";
import { reconcileMessage } from "./reconciliation.ts";
import type { SentEntry, TrackedMessage } from "./resubmission.ts";

/** True if a block that this gateway has applied contains a message with this id. */
const isExecuted = (outcome: SubmitResult, appliedHeight: number): boolean =>
  outcome.kind === "accepted"
    ? outcome.height > 0 && outcome.height <= appliedHeight
    : outcome.kind === "refused" && outcome.code === "DU01";

/**
 * True if one validator accepts a message as new and another reports its id as used (one may be Byzantine), or if its
 * payments have settled, under this id or another.
 */
const mayBeExecuted = (outcome: SubmitResult): boolean =>
  outcome.kind === "accepted" ? outcome.isDisputed : outcome.kind === "refused" && outcome.code === "DU03";

/** What identifies a message and its payments on the chain. */
type MessageIdentity = Pick<SignedMessage, "key" | "paid" | "hash">;

/**
 * Adopts a message's on-chain outcome if the submission result indicates that it has one. `isRetry`: this gateway
 * submitted it before.
 */
export async function adoptIfExecuted(
  sender: Sender,
  validators: readonly Validator[],
  message: MessageIdentity,
  outcome: SubmitResult,
  isRetry: boolean,
): Promise<"new" | "unknown" | "other" | "forgotten" | "settled"> {
  if (mayBeExecuted(outcome)) {
    const adopted = await adoptPriorOutcome(sender, validators, message, isRetry, message.hash);
    return adopted === "unknown" ? "new" : adopted;
  }
  return isExecuted(outcome, sender.options.store.appliedHeight)
    ? adoptPriorOutcome(sender, validators, message, isRetry)
    : "new";
}

/** `acceptedHash`: the message's hash, if a validator accepted it as new. */
async function adoptPriorOutcome(
  { options, institution, directory }: Sender,
  validators: readonly Validator[],
  message: MessageIdentity,
  isRetry: boolean,
  acceptedHash?: Uint8Array,
): Promise<"unknown" | "other" | "forgotten" | "settled"> {
  const scope = { validators, archives: options.archives, directory, institution, timeoutMs: options.submitTimeoutMs };
  const prior = await findPriorSubmission(scope, message, acceptedHash);
  const part = await options.store.part(institution, toHex(message.key));
  if (prior.kind === "forgotten") {
    // Another file's payments may differ from these, so its outcome must not be reported for them.
    if (!isRetry || part === undefined) return "forgotten";
    const newest = { height: BigInt(options.store.appliedHeight), time: BigInt(options.now()) };
    return (await reconcileMessage(options, part, newest)) === "matched" ? "settled" : "unknown";
  }
  if (prior.kind !== "settled") return prior.kind;
  if (part)
    options.store.adoptOutcome(part, prior.height, options.now(), prior.outcome.reasons, toHex(prior.outcome.message));
  return "settled";
}

/** Submits a signed message, or queues a bundle entry. */
export function submitMessage(sender: Sender, one: SignedMessage, submitOptions: SubmitOptions): Promise<SubmitResult> {
  const { options, client, directory, institution } = sender;
  const { message: entry, leaves: leaf, privatePayload } = one;
  if (entry.length !== entryLength)
    return options.resubmitter.submit(one, [new TrackedSignedMessage(sender, one)], submitOptions);
  const zone = zoneIndex({ zone: client.zone, directory });
  const track = (sent: SentEntry) => new TrackedEntry(sender, toHex(one.key), sent);
  return options.bundles.submit({ institution, zone, entry, leaf, privatePayload, submitOptions, track });
}

/** A class, because there is one for each open payment. It keeps no reference to the message's file. */
abstract class Tracked implements TrackedMessage {
  protected readonly sender: Sender;
  /** The message's key, hexadecimal. */
  private readonly key: string;

  constructor({ options, client, directory, institution }: Sender, key: string) {
    // A copy, because the argument may be an attempt, which holds its whole document.
    this.sender = { options, client, directory, institution };
    this.key = key;
  }

  protected abstract readonly identity: MessageIdentity;

  get bic(): string {
    return this.sender.client.bic;
  }

  get validators(): readonly Validator[] {
    const { options, client, directory } = this.sender;
    return validatorsFor(options, client, options.directory() ?? directory);
  }

  isPending(): boolean {
    return this.sender.options.store.isPending(this.sender.institution, this.key);
  }

  async adopt(answer: SubmitResult): Promise<boolean> {
    const { options, directory, institution } = this.sender;
    const sender = { ...this.sender, directory: options.directory() ?? directory };
    // The store may have closed meanwhile. Tracking resumes after the restart.
    const adopted = await adoptIfExecuted(sender, this.validators, this.identity, answer, true).catch(() => "unknown");
    // The file was acknowledged, and no block will ever report on it.
    const part = adopted === "other" && options.store.cachedPart(institution, this.key);
    if (part) options.store.disputed.add(part);
    return adopted === "new" ? answer.kind === "accepted" || answer.kind === "refused" : adopted !== "unknown";
  }
}

class TrackedSignedMessage extends Tracked {
  protected readonly identity: MessageIdentity;

  constructor(sender: Sender, { key, paid, hash }: MessageIdentity) {
    super(sender, toHex(key));
    // Views would each retain a slab of Node's pool, with other payments' private data.
    this.identity = { key: new Uint8Array(key), paid, hash: new Uint8Array(hash) };
  }
}

/** Holds only views of its bundle. The payment's own message is rebuilt from them if the bundle fails. */
class TrackedEntry extends Tracked implements BundledPayment {
  readonly sent: SentEntry;

  constructor(sender: Sender, key: string, sent: SentEntry) {
    super(sender, key);
    this.sent = sent;
  }

  protected get identity(): MessageIdentity {
    const { key, paid } = this.toMessage();
    return { key, paid, hash: hashEntry(this.sent.entry) };
  }

  private toMessage(): UnsignedMessage {
    const { entry, item, zone } = this.sent;
    const own = readEntryFields(entry);
    const chainId = toHex(this.sender.directory.chainId) as Digest;
    const records = entry.subarray(0, recordLength);
    return {
      key: own.messageKey,
      count: 1,
      paid: paymentsDigest(records, [item]),
      expiry: own.expiry,
      fields: { ...own, kind: creditTransfer, atomic: false, zone, chainId },
      records,
      leaves: privateLeaf(item, sha256),
      privatePayload: encodePrivatePayload([item]),
    };
  }

  async submitUnbundled(submitOptions: SubmitOptions): Promise<SubmitResult> {
    const [own] = signingKeysOf(this.sender);
    const signed = own && (await signMessage(this.toMessage(), own.signer));
    if (signed === undefined) return { kind: "unavailable", reason: "the institution's key cannot be used now" };
    return submitMessage(this.sender, signed, submitOptions);
  }

  async resubmitUnbundled(): Promise<boolean> {
    // The hash spreads a failed bundle's payments over the validators.
    const first = Number.parseInt(this.sent.name.slice(0, 4), 16);
    return this.adopt(
      await this.submitUnbundled({ traceparent: "", timeoutMs: this.sender.options.submitTimeoutMs, first }),
    );
  }
}

/**
 * Rebuilds the tracking handles of a message sent before this start; undefined for banks that are no longer clients.
 */
export function restoreTracking(
  options: SubmissionOptions,
  clients: ReadonlyMap<string, ClientInstitution>,
  sent: SentMessage,
): readonly (TrackedMessage | undefined)[] {
  const directory = options.directory();
  const parsed = parseMessage(sent.message);
  const items = decodePrivatePayload(sent.privatePayload);
  if (parsed.kind === "refused" || items.kind === "refused" || directory === undefined) return [];
  const { header, records } = parsed.value;
  // The message stays in the residency zone that it was made for, whatever zone its institution has now.
  const zone = directory.zones[header.zone - 1];
  const senderFor = (institution: number): Sender | undefined => {
    const client = clients.get(directory.institutions.get(institution)?.bic ?? "");
    return client && { options, client: { ...client, zone }, directory, institution };
  };
  if (header.kind !== creditBundle) {
    const sender = senderFor(header.institution);
    const identity = {
      key: header.messageKey,
      paid: paymentsDigest(records, items.value),
      hash: messageHash(sent.message),
    };
    return [sender && new TrackedSignedMessage(sender, identity)];
  }
  return splitBundle(records, items.value, header.zone).map((one) => {
    const { institution, messageKey } = readEntryFields(one.entry);
    const sender = senderFor(institution);
    return sender && new TrackedEntry(sender, toHex(messageKey), one);
  });
}

/** Returns the validators that may see the client's payments. */
export function validatorsFor(
  { validators }: Pick<SubmissionOptions, "validators">,
  { zone }: ClientInstitution,
  { zonesOf }: Directory,
): readonly Validator[] {
  return validators.filter(({ seat }) => zone === undefined || zonesOf.get(seat)?.includes(zone));
}
