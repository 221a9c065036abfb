/** The calls that only archivers may make: reading private payloads in bulk, and reporting their progress. */

import { Code, type ConnectRouter } from "@connectrpc/connect";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { AdminService } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorStatus } from "../../driver/service-interfaces.ts";
import { archiveHeadroom } from "../../storage/history/archive-progress.ts";
import type { Store } from "../../storage/types.ts";
import { archiverZoneOf, type Caller, callerKey } from "../access/authorization.ts";
import { type AuditPrivateAccess, createArchiveReaderAudit } from "../access/private-access-audit.ts";
import { forbidden, invalid, retryLater } from "../errors.ts";
import { requireServices } from "../host-process-interface.ts";
import { createWatchers } from "../limits/streams.ts";
import type { Metrics } from "../monitoring/metrics.ts";
import type { BackupOptions } from "./backup.ts";

/** `readers`: client subjects of archivers. The second of them is that of second archivers. */
export function routeArchive(
  router: ConnectRouter,
  { host, calls, readers }: BackupOptions,
  auditAccess: AuditPrivateAccess,
): void {
  const streams = createWatchers(128);
  const auditReaders = createArchiveReaderAudit(host.note);
  const mayArchive = (caller: Caller, zone: string, subjects = readers) =>
    caller.kind === "local" || archiverZoneOf(caller, subjects) === zone;
  router.rpc(
    AdminService.method.readPrivatePayloads,
    calls.stream(async function* ({ messages }, context) {
      const caller = context.values.get(callerKey);
      if (archiverZoneOf(caller, readers) === undefined) throw forbidden("read private payloads");
      const services = requireServices(host);
      const { settledHeight } = services.status();
      if (messages.some(({ height }) => height > settledHeight))
        throw retryLater(Code.Unavailable, "a block has not settled here yet", 1_000);
      const release = streams.acquire(caller);
      try {
        const wanted = messages.map(({ height, message }) => ({ height: Number(height), message }));
        for await (const { zone = "", ...payload } of services.privatePayloads(wanted)) {
          if (!mayArchive(caller, zone)) throw forbidden("read private payloads of another zone");
          auditAccess(caller, zone, "read");
          yield payload;
        }
      } finally {
        release();
      }
    }),
  );
  router.rpc(
    AdminService.method.reportArchive,
    calls.unary(async (request, context) => {
      const { chainId, zone, zones, time, height, dropUpTo, expiredBefore, erased, problem } = request;
      const { isSecond, hasSecond } = request;
      // Neither of two archivers may speak for the other.
      const subjects = readers.filter((_, at) => (at === 1) === isSecond);
      if (!mayArchive(context.values.get(callerKey), zone, subjects)) throw forbidden("report this archive");
      const services = requireServices(host);
      if (toHex(chainId) !== services.directory().chainId) throw invalid("chain_id", "is not this chain's");
      if (height > Number.MAX_SAFE_INTEGER || dropUpTo > height) throw invalid("height", "is out of bounds");
      auditReaders(zone, request.readers);
      const heights = { height: Number(height), dropUpTo: Number(dropUpTo) };
      await services.reportArchive({
        zone,
        isSecond,
        hasSecond,
        firstHeight: Number(request.firstHeight),
        zones: zones.slice(0, 32),
        time: Number(time),
        ...heights,
        expiredBefore,
        erased,
        problem: problem.slice(0, 512),
        signers: request.signers.slice(0, 2).map((key) => key.slice(0, 64)),
        wrappingKeyId: request.wrappingKeyId.slice(0, 16),
        missingPayloads: Number(request.missingPayloads),
      });
      return {};
    }),
  );
}

/** Exports the archive's progress. `status` is the validator's. */
export function observeArchive(
  metrics: Metrics,
  store: Pick<Store, "history" | "archive">,
  status: () => ValidatorStatus,
): void {
  metrics.beforeScrape(() => {
    const { archive, blockTime } = status();
    metrics.set("archive_headroom_bytes", {}, Math.max(0, archiveHeadroom(store.history)));
    if (!archive) return;
    metrics.set("archive_height", {}, archive.height);
    metrics.set("archive_lag_seconds", {}, Math.max(0, blockTime - archive.time) / 1_000);
    metrics.set("archive_missing_payloads", {}, store.archive.missingPayloads);
    metrics.set("archive_problem", {}, Number(archive.problem !== ""));
  });
}
