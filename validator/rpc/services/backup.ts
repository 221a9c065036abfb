/** The calls of the backup role: reading checkpoints and the audit trail, and providing a state to restore. */

import { constants } from "node:http2";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError, type ConnectRouter } from "@connectrpc/connect";
import { anySignal } from "../../../lib/async/any-signal.ts";
import { createTransferDeadline } from "../../../lib/async/transfer-deadline.ts";
import { encodeBlock } from "../../../protocol/codec/block.ts";
import { encodeCertificate } from "../../../protocol/codec/certificate.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import { AdminService, type CheckpointPartSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { BackupPart } from "../../driver/service-interfaces.ts";
import { callerKey, mayOperate } from "../access/authorization.ts";
import { forbidden, invalid, retryLater } from "../errors.ts";
import { type Host, requireServices } from "../host-process-interface.ts";
import { streamKey } from "../limits/concurrency.ts";
import { createWatchers } from "../limits/streams.ts";
import type { Middleware } from "../middleware.ts";

export interface BackupOptions {
  readonly host: Host;
  readonly calls: Middleware;
  /** Client subjects that may read checkpoints. */
  readonly readers: readonly string[];
}

/** Longest time for reading a small checkpoint, ms, because its blocks cannot be pruned meanwhile. */
const maxReadMs = 600_000;
/** Grace period after that, in which an active reader still receives the error. */
const errorGraceMs = 10_000;
const maxReplayBlocks = 1_024;
const retryMs = 1_000;

/** Registers ReadCheckpoint, ReadTrail and ProvideState. `archivers`: client subjects of the first and the second. */
export function routeBackup(
  router: ConnectRouter,
  { host, calls, readers }: BackupOptions,
  archivers: readonly string[],
): void {
  const checkpointReaders = createWatchers(1);
  router.rpc(
    AdminService.method.readCheckpoint,
    calls.stream(async function* ({ height, replay }, context) {
      if (!mayOperate(context.values.get(callerKey), readers)) throw forbidden("read checkpoints");
      if (height > Number.MAX_SAFE_INTEGER) throw invalid("height", "is above 2^53 − 1");
      if (replay > maxReplayBlocks) throw invalid("replay", `is at most ${maxReplayBlocks}`);
      const services = requireServices(host);
      const release = checkpointReaders.acquire(context.values.get(callerKey));
      const readDeadline = createTransferDeadline(maxReadMs);
      const signal = anySignal(context.signal, readDeadline.signal);
      const stream = context.values.get(streamKey);
      // A client that stays connected without reading would pin the checkpoint and the blocks above it forever.
      readDeadline.signal.addEventListener("abort", () => {
        setTimeout(() => stream?.close(constants.NGHTTP2_CANCEL), errorGraceMs).unref();
      });
      try {
        const wanted = height === 0n ? undefined : toHeight(Number(height));
        const backup = await services.backup({ height: wanted, replay }, signal);
        if (backup.kind === "none") throw retryLater(Code.Unavailable, backup.reason, retryMs);
        for await (const part of backup.parts) {
          if (signal.aborted) throw retryLater(Code.Unavailable, "the checkpoint was read for too long", retryMs);
          yield { part: partMessage(part) };
          readDeadline.extend();
        }
      } finally {
        release();
      }
    }),
  );

  // With five places one certificate gets two, which an archiver needs that files for both of its destinations.
  const trailReaders = createWatchers(archivers.length > 0 ? 5 : 1);
  router.rpc(
    AdminService.method.readTrail,
    calls.stream(async function* ({ trail, from, signedUntil }, context) {
      const caller = context.values.get(callerKey);
      if (!mayOperate(caller, [...readers, ...archivers])) throw forbidden("read the audit trail");
      // Only its certificate tells an archiver from the other, so a caller without TLS counts for both.
      const by = (["first", "second"] as const).filter((_, at) => mayOperate(caller, archivers.slice(at, at + 1)));
      const files = host.readTrail({ trail, from: Number(from) }, Number(signedUntil), by);
      if (!files) throw new ConnectError("no audit trail is kept here", Code.FailedPrecondition);
      const release = trailReaders.acquire(caller);
      try {
        for await (const { bytes, next, ...file } of files) yield { ...file, content: bytes, next: BigInt(next) };
      } finally {
        release();
      }
    }),
  );

  router.rpc(
    AdminService.method.provideState,
    calls.unary(async ({ index, part }, context) => {
      if (!mayOperate(context.values.get(callerKey), readers)) throw forbidden("provide a restored state");
      if (part.case === undefined) throw invalid("part", "is missing");
      const result = await host.provideState({ index, kind: part.case, content: part.value });
      if (result.kind === "refused") throw new ConnectError(result.reason, Code.FailedPrecondition);
      return result.kind === "more"
        ? {}
        : { stateRoot: Buffer.from(result.root, "hex"), height: BigInt(result.height) };
    }),
  );
}

function partMessage(part: BackupPart): NonNullable<MessageInitShape<typeof CheckpointPartSchema>["part"]> {
  switch (part.kind) {
    case "head": {
      const { height, genesis, proof, handovers, finalization, replayTo } = part;
      const value = {
        height: BigInt(height),
        genesis,
        proof: encodeBlock(proof.block),
        finalization: encodeCertificate(proof.finalization),
        handovers: [...handovers],
        seal: part.seal,
        lastFinalization: encodeCertificate(finalization),
        replayTo: BigInt(replayTo),
      };
      return { case: "head", value };
    }
    case "block":
      return { case: "block", value: encodeBlock(part.block) };
    default:
      return { case: part.kind, value: part.content };
  }
}
