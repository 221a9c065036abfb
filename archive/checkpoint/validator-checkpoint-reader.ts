import { Code, ConnectError } from "@connectrpc/connect";
import { connectValidator, tlsFromFiles } from "../../client/connect.ts";
import type { TlsFiles } from "../../lib/service/tls-files.ts";
import { type Failure, failed } from "../../protocol/checkpoint/errors.ts";
import { decodeBlock } from "../../protocol/codec/block.ts";
import { decodeCertificate } from "../../protocol/codec/certificate.ts";
import type { Block, Certificate } from "../../protocol/consensus/types.ts";
import type { CheckpointHead } from "../../protocol/proto/validator/v1/validator_pb.js";
import { isStartupPhase, type StartupPhase } from "../../validator/rpc/host-process-interface.ts";
import { type TrailSource, trailReaderOf } from "../trails/trail-source.ts";

export interface SourceHead {
  readonly kind: "head";
  readonly height: number;
  readonly genesis: Uint8Array;
  readonly block: Block;
  readonly finalization: Certificate;
  readonly handovers: readonly Uint8Array[];
  readonly seal?: Uint8Array;
  readonly lastFinalization: Certificate;
  readonly replayTo: number;
}

/** Parts in this order: the head, blocks each followed by its batches, state, ids. A failure ends the stream. */
export type SourcePart =
  | SourceHead
  | { readonly kind: "block"; readonly block: Block }
  | { readonly kind: "batch" | "state" | "ids"; readonly content: Uint8Array }
  | Failure;

/** A source of checkpoints. */
export interface Source {
  /** Name for messages. */
  readonly name: string;
  /** Reads the checkpoint at `height` (0: the newest) with at least `replay` later blocks. */
  read(request: { readonly height: number; readonly replay: number }, signal: AbortSignal): AsyncIterable<SourcePart>;
}

/** A member of a restored chain. */
export interface RestoreTarget {
  /** Name for messages. */
  readonly name: string;
  /** Returns what the member waits for. Rejects with `ConnectError` when it does not answer. */
  getPhase(signal: AbortSignal): Promise<StartupPhase | "running">;
  /** Sends the state. Rejects with `ConnectError`; with FAILED_PRECONDITION when the member refuses. */
  provideState(
    index: number,
    part: { readonly case: "state" | "ids" | "end"; readonly value: Uint8Array },
    signal: AbortSignal,
  ): Promise<void>;
}

/** Largest part in bytes: the head with genesis and handovers. Every other part is little more than 1 MiB. */
const maxPartBytes = 64 << 20;
const callTimeoutMs = 5_000;
/** Timeout for a part: the last one starts the check of the whole state with its remembered ids. */
const provideTimeoutMs = 600_000;

/** Bytes that a validator may send in each round trip. HTTP/2's 64 KiB give less than 1 MB/s between regions. */
const windowBytes = 8 << 20;

export function createValidatorSource(
  identity: string,
  url: string,
  tls: TlsFiles | undefined,
): Source & RestoreTarget & TrailSource {
  // Read now, so that a missing file is an error of the configuration.
  const credentials = tlsFromFiles(tls)();
  const { admin: client } = connectValidator(url, {
    tls: () => credentials,
    maxBytes: maxPartBytes,
    streamWindowBytes: windowBytes,
    // A member that checks a state may answer no ping for as long.
    pingEveryMs: provideTimeoutMs,
  });

  async function* read(
    { height, replay }: { readonly height: number; readonly replay: number },
    signal: AbortSignal,
  ): AsyncGenerator<SourcePart> {
    try {
      for await (const { part } of client.readCheckpoint({ height: BigInt(height), replay }, { signal })) {
        if (part.case === "head") yield decodeHead(part.value, identity);
        else if (part.case === "block") {
          const block = decodeBlock(part.value);
          if (block.kind === "refused") return yield forgedFailure(identity, block.error.reason);
          yield { kind: "block", block: block.value };
        } else if (part.case !== undefined) yield { kind: part.case, content: part.value };
      }
    } catch (error) {
      const { code, rawMessage } = ConnectError.from(error);
      const prefix = code === Code.Unavailable ? identity : `${identity}: ${Code[code]}`;
      yield failed("NoSource", `${prefix}: ${rawMessage}`);
    }
  }
  return {
    name: identity,
    read,
    readTrail: trailReaderOf(client),
    async getPhase(signal) {
      const { role } = await client.getStatus({}, { signal, timeoutMs: callTimeoutMs });
      return isStartupPhase(role) ? role : "running";
    },
    async provideState(index, part, signal) {
      await client.provideState({ index, part }, { signal, timeoutMs: provideTimeoutMs });
    },
  };
}

function decodeHead(head: CheckpointHead, identity: string): SourcePart {
  const block = head.proof && decodeBlock(head.proof);
  const finalization = decodeCertificate(head.finalization);
  const lastFinalization = decodeCertificate(head.lastFinalization);
  if (block?.kind !== "ok" || finalization.kind !== "ok" || lastFinalization.kind !== "ok")
    return forgedFailure(identity, "its head has no proof");
  const { genesis, handovers } = head;
  return {
    kind: "head",
    height: Number(head.height),
    genesis,
    block: block.value,
    finalization: finalization.value,
    handovers,
    seal: head.seal,
    lastFinalization: lastFinalization.value,
    replayTo: Number(head.replayTo),
  };
}

const forgedFailure = (identity: string, reason: string) =>
  failed("Forged", `${identity} sent no checkpoint: ${reason}`);
