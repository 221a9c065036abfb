/** The services' interface to their process, implemented by `main.ts`. */
import { Code } from "@connectrpc/connect";
import type { StatePart, StateReceiverResult } from "../driver/catch-up/restored-state-receiver.ts";
import type { ValidatorServices } from "../driver/service-interfaces.ts";
import type { AuditTrail } from "../storage/audit-trail/store.ts";
import type { RecordAction } from "./access/call-audit.ts";
import { retryLater } from "./errors.ts";

/** Public keys of the seat's identity. */
export interface PublicIdentity {
  /** BLS12-381 in G1, compressed, 48 bytes. */
  readonly blsKey: Uint8Array;
  /** ed25519, 32 bytes. */
  readonly peerKey: Uint8Array;
  /** BLS signature and seal key, 129 bytes (`docs/reference/formats.md`, kind `possession`). */
  readonly proofOfPossession: Uint8Array;
  /** Signature of kind `peer-possession`, 64 bytes; empty if the configuration names no chain. */
  readonly peerProof: Uint8Array;
}

/** After "restored" the chain starts. "refused": the state is wrong, or none is expected. */
export type StateResult = StateReceiverResult;

export type GenesisResult =
  | { readonly kind: "taken"; readonly chainId: Uint8Array }
  /** The document is wrong, or another one is already on the volume. `reason`: a sentence. */
  | { readonly kind: "refused"; readonly reason: string };

/** `signedUntil`: end of the newest day that an auditor signed, ms since the Unix epoch; 0 if none is known. */
export type ReadTrail = (
  known: Parameters<AuditTrail["read"]>[0],
  signedUntil: number,
  by: Parameters<AuditTrail["read"]>[1],
) => ReturnType<AuditTrail["read"]> | undefined;

/** One process. It has an identity from its start, and services once it has a chain. */
export interface Host {
  readonly seat: string;
  readonly region: string;
  readonly identity: PublicIdentity;
  /** Signs 32 bytes chosen by the caller with the peer key (`crypto/peer-key-challenge.ts`). */
  readonly answerChallenge: (challenge: Uint8Array) => Uint8Array;
  /** Returns why the volume's record cannot be trusted, so that this identity signs nothing any more; "" if it can. */
  readonly retired: () => string;
  readonly isStorageCorrupt: () => boolean;
  /** Returns undefined until the chain runs, and once the process is retired. */
  readonly services: () => ValidatorServices | undefined;
  /** Resolves when the chain runs, or when the identity proves to be retired. */
  readonly started: Promise<void>;
  /** Keeps the document and the trust anchor ("": none), and starts the chain. The same bytes may be given again. */
  readonly provideGenesis: (document: Uint8Array, anchor: string) => Promise<GenesisResult>;
  /** Takes the initial state of a restored chain, part by part. */
  readonly provideState: (part: StatePart) => Promise<StateResult>;
  /** Records an administrator's action in the audit trail. */
  readonly note: RecordAction;
  /** Reads files of the audit trail; undefined if none is kept. */
  readonly readTrail: ReadTrail;
  /** Returns the id of the key that wraps all keys on the volume; "" if that is not known. */
  readonly wrappingKeyId: () => string;
  /** Returns how far a process without a running chain has come. */
  readonly phase: () => StartupPhase;
}

/** Why a process is not ready, in each phase before its chain runs. Its status gives the phase as its role. */
export const startupReasons = {
  waiting: "waits for its genesis document",
  restoring: "waits for the state that its chain is restored from",
  starting: "is opening its volume and replaying blocks",
} as const;

export type StartupPhase = keyof typeof startupReasons;

export const isStartupPhase = (role: string): role is StartupPhase => Object.hasOwn(startupReasons, role);

/** Returns role and readiness of a process that runs no chain. */
export function statusWithoutChain(host: Host): { readonly role: StartupPhase | "retired"; readonly notReady: string } {
  const reason = host.retired();
  return reason === ""
    ? { role: host.phase(), notReady: startupReasons[host.phase()] }
    : { role: "retired", notReady: `is retired: ${reason}` };
}

/** Returns the running chain's services. Throws UNAVAILABLE, with the reason, while there is no chain. */
export function requireServices(host: Host): ValidatorServices {
  const services = host.services();
  if (!services) throw retryLater(Code.Unavailable, `this validator ${statusWithoutChain(host).notReady}`, 1_000);
  return services;
}
