import type { Validator } from "../../client/validator-pool.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readEntryFields } from "../../protocol/codec/payment-bundle.ts";
import {
  buildUnsigned,
  creditBundle,
  creditTransfer,
  messageSignedBytes,
  parseMessage,
  readRecord,
  recordLength,
  withSignature,
} from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, privateLeaf } from "../../protocol/codec/private-payload.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { findPriorSubmission, fingerprintIn, type PriorSubmission } from "../chain/message-lookup.ts";
import type { Directory } from "../chain/participant-directory.ts";
import {
  type EntryMessage,
  type SignedMessage,
  signMessage,
  type UnsignedMessage,
  zoneIndex,
} from "../chain/signed-message-builder.ts";
import type { SubmitOptions, SubmitResult } from "../chain/validator-client.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import { adoptedFrom, reconcileMessage } from "../outcomes/reconciliation.ts";
import type { Task } from "../runtime/tasks.ts";
import { orUnknown } from "../store/database.ts";
import { type FileRecord, paymentsOf } from "../store/file-record.ts";
import type { SentEntry, SentMessage } from "../store/outbox.ts";
import { type ClientInstitution, claimToken, type Sender, type SubmissionOptions, signingKeysOf } from "./attempt.ts";
import { answerAt, type BundledPayment, type BundlePlace, splitBundle } from "./payment-bundler.ts";
import type { TrackedMessage } from "./resubmission.ts";
import { NO_KEY } from "./submission-results.ts";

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

export const hintsAtExecution = (outcome: SubmitResult, appliedHeight: number): boolean =>
  mayBeExecuted(outcome) || isExecuted(outcome, appliedHeight);

/** What identifies a message and its payments on the chain. */
type MessageIdentity = Pick<SignedMessage, "idHash" | "fingerprint">;

type Adoption = Exclude<PriorSubmission, { kind: "settled" }> | { readonly kind: "settled" };

/**
 * Returns what has used a message's id, if the submission's result hints at that, and adopts the outcome of a copy.
 * `isRetry`: this gateway submitted it before.
 */
export async function adoptIfExecuted(
  sender: Sender,
  validators: readonly Validator[],
  message: MessageIdentity,
  outcome: SubmitResult,
  isRetry: boolean,
): Promise<Adoption | undefined> {
  if (!hintsAtExecution(outcome, sender.options.store.appliedHeight)) return undefined;
  const prior = await adoptPriorOutcome(sender, validators, message, isRetry);
  return mayBeExecuted(outcome) && prior.kind === "unknown" ? undefined : prior;
}

async function adoptPriorOutcome(
  { options, institution, directory }: Sender,
  validators: readonly Validator[],
  message: MessageIdentity,
  isRetry: boolean,
): Promise<Adoption> {
  const scope = { validators, archives: options.archives, directory, institution, timeoutMs: options.submitTimeoutMs };
  const part = await options.store.part(institution, toHex(message.idHash));
  const prior = await findPriorSubmission(scope, { ...message, lastDate: part?.file.lastDate });
  if (part && prior.kind === "settled")
    options.store.adoptOutcome(part, prior.height, options.now(), adoptedFrom(prior));
  // Another file's payments may differ from these, so its outcome must not be reported for them.
  if (prior.kind !== "forgotten" || !isRetry || part === undefined) return prior;
  const newest = { height: BigInt(options.store.appliedHeight), time: BigInt(options.now()) };
  const result = await reconcileMessage(options, part, newest);
  return typeof result === "object" ? prior : { kind: result === "matched" ? "settled" : "unknown" };
}

/** True if the payment goes into a bundle. None: a refusal. */
export function isBundled({ options, client, directory, institution }: Sender, payment: Payment | undefined): boolean {
  if (!options.bundles.maySign(directory, institution, payment)) return false;
  // Validators accept a bundle for the sake of its other banks, so only its own message tells this one to retry.
  return !options.resubmitter.isAtShare(client.bic) || !client.keys.usable();
}

/** Submits a message under its bank's own signature. `isTracked`: again, until its part has an outcome. */
export function submitSigned(sender: Sender, one: SignedMessage, submitOptions: SubmitOptions, isTracked = true) {
  const tracked = new TrackedSignedMessage(sender, isTracked ? toHex(one.idHash) : "", one.fingerprint);
  return sender.options.resubmitter.submit(one, [tracked], submitOptions);
}

/** Queues an entry for the next bundle. `file` is recorded with the bundle's others. */
export function joinBundle(
  sender: Sender,
  entry: EntryMessage,
  submitOptions: SubmitOptions,
  file: FileRecord | undefined,
  isTracked = true,
): Task<BundlePlace> {
  const { options, client, directory, institution } = sender;
  const zone = zoneIndex({ zone: client.zone, directory });
  const track = (sent: SentEntry) => new TrackedEntry(sender, isTracked ? toHex(entry.idHash) : "", sent);
  return options.bundles.join({ institution, zone, entry, file, submitOptions, track });
}

/** Submits an entry with the next bundle. */
export function* submitEntry(sender: Sender, entry: EntryMessage, submitOptions: SubmitOptions, isTracked = true) {
  return yield* answerAt(yield* joinBundle(sender, entry, submitOptions, undefined, isTracked));
}

/** A class, because there is one for each open payment. It keeps no reference to the message's file. */
abstract class Tracked implements TrackedMessage {
  protected readonly sender: Sender;
  /** The message's id, hexadecimal; "" if it is submitted only once. */
  protected readonly idHash: string;

  constructor({ options, client, directory, institution }: Sender, idHash: string) {
    // A copy, because the argument may be an attempt, which holds its whole document.
    this.sender = { options, client, directory, institution };
    this.idHash = idHash;
  }

  protected abstract readonly fingerprint: string;

  get bic(): string {
    return this.sender.client.bic;
  }

  get validators(): readonly Validator[] {
    const { options, client, directory } = this.sender;
    return validatorsFor(options, client, options.directory() ?? directory);
  }

  isPending(): boolean {
    return this.sender.options.store.isPending(this.sender.institution, this.idHash);
  }

  async adopt(answer: SubmitResult): Promise<boolean> {
    const { options, institution } = this.sender;
    const identity = { idHash: Buffer.from(this.idHash, "hex"), fingerprint: this.fingerprint };
    // The store may have closed meanwhile. Tracking resumes after the restart.
    const prior = await adoptIfExecuted(this.currentSender, this.validators, identity, answer, true).catch(() => ({
      kind: "unknown",
    }));
    if (prior === undefined) return answer.kind === "accepted" || answer.kind === "refused";
    if (prior.kind === "unknown") return false;
    // The file was acknowledged, and no block will ever report on it.
    const part = prior.kind !== "settled" && options.store.cachedPart(institution, this.idHash);
    if (part) options.store.disputed.add(part);
    return true;
  }

  protected get currentSender(): Sender {
    return { ...this.sender, directory: this.sender.options.directory() ?? this.sender.directory };
  }
}

class TrackedSignedMessage extends Tracked {
  protected readonly fingerprint: string;

  constructor(sender: Sender, idHash: string, fingerprint: string) {
    super(sender, idHash);
    this.fingerprint = fingerprint;
  }

  async renew(message: Uint8Array, round: number): Promise<Uint8Array | undefined> {
    const sender = this.currentSender;
    const part = sender.options.store.cachedPart(sender.institution, this.idHash);
    const parsed = parseMessage(message);
    if (part === undefined || parsed.kind === "refused") return undefined;
    const { header, records } = parsed.value;
    // The same bytes would make the same batch, which is not ordered twice.
    const expiry = header.expiry - round;
    if (expiry <= sender.options.recent.time) return undefined;
    const { messageId, version } = part.file;
    const payments = paymentsOf(part.file, part.part).filter(
      (_, at) => at < header.count && !readRecord(records, at).refused,
    );
    const fencingToken = await orUnknown(claimToken(sender, { messageId, version, payments, expiry }));
    if (fencingToken === undefined) return undefined;
    const copy = buildUnsigned({ ...header, chainId: toHex(header.chainId) as Digest, expiry, fencingToken }, records);
    const signed = await signingKeysOf(sender)[0]?.signer.sign(messageSignedBytes(copy, sha256));
    return signed?.kind === "signed" ? withSignature(copy, signed.signature) : undefined;
  }
}

/** Holds only views of its bundle. The payment's own message is rebuilt from them if the bundle fails. */
class TrackedEntry extends Tracked implements BundledPayment {
  readonly sent: SentEntry;

  constructor(sender: Sender, idHash: string, sent: SentEntry) {
    super(sender, idHash);
    this.sent = sent;
  }

  protected get fingerprint(): string {
    return fingerprintIn(this.sent.item);
  }

  private toMessage(): UnsignedMessage {
    const { entry, item, zone } = this.sent;
    const own = readEntryFields(entry);
    const chainId = this.sender.directory.chainDigest;
    const records = entry.subarray(0, recordLength);
    return {
      idHash: own.messageIdHash,
      count: 1,
      fingerprint: this.fingerprint,
      expiry: own.expiry,
      fields: { ...own, kind: creditTransfer, atomic: false, zone, chainId },
      records,
      leaves: privateLeaf(item, sha256),
      items: [item],
    };
  }

  async submitUnbundled(submitOptions: SubmitOptions): Promise<SubmitResult> {
    const [own] = signingKeysOf(this.sender);
    const signed = own && (await signMessage(this.toMessage(), own.signer));
    if (signed === undefined) return NO_KEY;
    return submitSigned(this.sender, signed, submitOptions, this.idHash !== "");
  }

  async resubmitUnbundled(): Promise<boolean> {
    // The hash spreads a failed bundle's payments over the validators.
    const first = Number.parseInt(this.sent.name.slice(0, 4), 16);
    return this.adopt(await this.submitUnbundled({ timeoutMs: this.sender.options.submitTimeoutMs, first }));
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
    return [sender && new TrackedSignedMessage(sender, toHex(header.messageIdHash), fingerprintIn(items.value[0]))];
  }
  return splitBundle(records, items.value, header.zone).map((one) => {
    const { institution, messageIdHash } = readEntryFields(one.entry);
    const sender = senderFor(institution);
    return sender && new TrackedEntry(sender, toHex(messageIdHash), one);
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
