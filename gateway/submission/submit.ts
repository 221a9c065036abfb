/**
 * Processes one file: duplicate check, validation, screening, record, submission, response. A rejection at any step
 * goes to the ledger before it goes to the bank.
 */

import { createKeyedMutex } from "../../lib/async/keyed-mutex.ts";
import type { ClosingResult } from "../netting/closing.ts";
import { type NettedFile, WriterUnavailable } from "../netting/writer-api.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type FilePart, keyOf } from "../store/file-record.ts";
import { runDryRun } from "./dry-run.ts";
import { restoreTracking } from "./message-tracking.ts";
import { acceptNettedFile, claimKeys } from "./netted-file.ts";
import {
  beginAttempt,
  type ClientInstitution,
  type FileFingerprint,
  fingerprintOf,
  isSameFile,
  prepareFile,
  type ReceivedFile,
  type SubmissionAttempt,
  type SubmissionOptions,
  senderOf,
} from "./pre-signing-checks.ts";
import { closeNettedFile, proposeExpiry } from "./refusals.ts";
import { refuseFile, refuseUnreadable } from "./refuse-file.ts";
import { screenFile } from "./screen-file.ts";
import { sendFile, type Turn } from "./send-file.ts";
import { type FileResult, ID_IN_USE, recordFileMetrics } from "./submission-results.ts";

/** Submits the files of this gateway's institutions. */
export interface FileSubmitter {
  receive(client: ClientInstitution, file: ReceivedFile): Promise<FileResult>;
  /** Returns what `receive` would return, with the ledger's current verdicts. Nothing is signed, sent or stored. */
  dryRun(client: ClientInstitution, file: ReceivedFile): Promise<FileResult>;
  /** Asks the ledger, in the background, to reject a message that has expired. */
  refuseExpired(part: FilePart): void;
  /** For the netting writer of a bank: see `CloseFile`. */
  closeNetted(bic: string, file: NettedFile, token: number): Promise<ClosingResult>;
  /** True while a file with this institution and message id is being processed. */
  isInFlight(institution: number, messageId: string): boolean;
  /** Resumes tracking of messages that had no outcome when the gateway stopped. */
  resume(): Promise<void>;
  /** Returns true while a payment that a validator accepted has no outcome. */
  hasOpen(): boolean;
}

interface InFlightFile extends Pick<SubmissionAttempt, "lastDate"> {
  readonly fingerprint: FileFingerprint;
  readonly answer: Promise<FileResult>;
}

/** A copy with a later date would still be valid when the id is forgotten, so it must not share a rejection. */
const isRetryOf = (first: InFlightFile, attempt: SubmissionAttempt): boolean =>
  isSameFile(first.fingerprint, fingerprintOf(attempt)) && (attempt.lastDate ?? 0) <= (first.lastDate ?? 0);

/** Refusals of one bank's expired messages that are in flight at once. Those of a delegate share a bundle. */
const EXPIRY_CONCURRENCY = 64;

/** `clients`: by BIC. */
export function createFileSubmitter(
  options: SubmissionOptions,
  clients: ReadonlyMap<string, ClientInstitution>,
): FileSubmitter {
  /** By institution and MsgId: a concurrent retry shares the first attempt's result. */
  const inFlight = new Map<string, InFlightFile>();
  const largeMessageMutex = createKeyedMutex();
  let roundRobin = 0;

  const withMetrics = async (result: FileResult | Promise<FileResult>): Promise<FileResult> => {
    const answer = await result;
    await runCooperatively(recordFileMetrics(options.metrics, answer));
    return answer;
  };
  return {
    async receive(client, file) {
      const sender = senderOf(options, client);
      if ("kind" in sender) return sender;
      const attempt = beginAttempt(sender, file);
      if (attempt.kind === "rejected") return withMetrics(refuseUnreadable(sender, file.digest, attempt));
      if (attempt.kind !== "attempt") return withMetrics(attempt);
      const key = keyOf(attempt.institution, attempt.messageId);
      const current = inFlight.get(key);
      if (current !== undefined) return isRetryOf(current, attempt) ? current.answer : ID_IN_USE;
      const turn = { roundRobin: roundRobin++, largeMessageMutex };
      const answer = withMetrics(
        acceptFile(attempt, turn).then((result) =>
          result.kind === "rejected" ? refuseFile(attempt, result, turn) : result,
        ),
      );
      inFlight.set(key, { fingerprint: fingerprintOf(attempt), lastDate: attempt.lastDate, answer });
      try {
        return await answer;
      } finally {
        inFlight.delete(key);
      }
    },
    async dryRun(client, file) {
      const sender = senderOf(options, client);
      const attempt = "kind" in sender ? sender : beginAttempt(sender, file);
      if (attempt.kind !== "attempt") return attempt;
      return attempt.nettingGroup === undefined ? runDryRun(attempt) : acceptNettedFile(attempt, true);
    },
    refuseExpired: createExpiryQueue(options, clients),
    async closeNetted(bic, file, token) {
      const sender = senderOf(options, clients.get(bic)!);
      if ("kind" in sender) throw new WriterUnavailable("the chain's directory is not known yet");
      return closeNettedFile(sender, file, token);
    },
    isInFlight: (institution, messageId) => inFlight.has(keyOf(institution, messageId)),
    resume: () => options.resubmitter.resume((sent) => restoreTracking(options, clients, sent)),
    hasOpen: options.resubmitter.hasOpen,
  };
}

async function acceptFile(attempt: SubmissionAttempt, turn: Turn): Promise<FileResult> {
  const { options, transfer } = attempt;
  if (attempt.nettingGroup !== undefined) return acceptNettedFile(attempt, false);
  const valid = await prepareFile(attempt);
  if (valid.kind !== "prepared") return valid;
  const screened = attempt.client.screening || valid.record ? await screenFile(attempt, valid) : valid;
  if (screened.kind !== "prepared") return screened;
  const writer = transfer.type.kind === "pacs.008" && options.netting.ofMember(attempt.institution);
  const prepared = writer ? await claimKeys(attempt, screened, writer) : screened;
  return prepared.kind === "prepared" ? sendFile(attempt, prepared, turn) : prepared;
}

/** Each bank has its own queue, so that one whose key or zone is down delays no other. */
function createExpiryQueue(options: SubmissionOptions, clients: ReadonlyMap<string, ClientInstitution>) {
  const queued = new Set<string>();
  const withLane = createKeyedMutex();
  return (part: FilePart): void => {
    if (queued.has(part.hash)) return;
    queued.add(part.hash);
    const lane = Number.parseInt(part.key.slice(0, 4), 16) % EXPIRY_CONCURRENCY;
    void withLane(part.institution * EXPIRY_CONCURRENCY + lane, async () => {
      const client = clients.get(options.directory()?.institutions.get(part.institution)?.bic ?? "");
      const sender = client && senderOf(options, client);
      if (sender && !("kind" in sender)) await proposeExpiry(sender, part);
      queued.delete(part.hash);
    });
  };
}
