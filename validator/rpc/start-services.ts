/** Serves all services of one validator on one port. */

import type { TlsPems } from "../../lib/service/tls-files.ts";
import { maxTraceparentsLength } from "../../lib/tracing/traceparent.ts";
import { maxGovernanceBytes } from "../../protocol/codec/block.ts";
import { maxMessagePayments } from "../../protocol/codec/payment-message.ts";
import { maxPrivateQueries } from "../../protocol/codec/private-payload.ts";
import type { ValidatorConfig } from "../config.ts";
import { archiverZoneOf, type Caller, groupOf, isKnownCaller, mayOperate } from "./access/authorization.ts";
import { keepInTrail } from "./access/call-audit.ts";
import { createPrivateAccessAudit } from "./access/private-access-audit.ts";
import type { Host } from "./host-process-interface.ts";
import { requireServices } from "./host-process-interface.ts";
import { type RpcServer, startRpcServer } from "./http2-server.ts";
import { shedSubmission } from "./limits/load-shedding.ts";
import { createWatchers } from "./limits/streams.ts";
import { createMiddleware } from "./middleware.ts";
import type { Log } from "./monitoring/logging.ts";
import type { Metrics } from "./monitoring/metrics.ts";
import type { Telemetry } from "./monitoring/payment-tracing.ts";
import { type AdminOptions, routeAdmin } from "./services/admin.ts";
import { routeArchive } from "./services/archive.ts";
import { routeBackup } from "./services/backup.ts";
import { routeLinks } from "./services/links.ts";
import { routeNetting } from "./services/netting.ts";
import { maxPaymentMessageBytes, maxPrivateRequestBytes, routeSettlement } from "./services/settlement.ts";

export interface RpcOptions {
  readonly config: ValidatorConfig["rpc"];
  /** Contents of the files that `config.tls` names. */
  readonly tls: TlsPems | undefined;
  readonly host: Host;
  readonly metrics: Metrics;
  readonly log: Log;
  readonly telemetry: Telemetry;
  readonly settlementLatency: AdminOptions["settlementLatency"];
  readonly release: AdminOptions["release"];
}

/** Bytes that field tags and lengths add to a request. */
const framingBytes = 1_024;
const maxGenesisBytes = 8 << 20;
const maxStatePartBytes = (1 << 20) + 1_024;
const defaultMaxRequestBytes = 4 << 10;

/** Starts listening. Rejects if the address cannot be bound or the TLS files are no certificate and key. */
export function startRpc(options: RpcOptions): Promise<RpcServer> {
  const { config, host, metrics, log, telemetry } = options;
  const watchers = createWatchers(config.limits.watchers);
  const { operators = [], gateways = [], backups = [], archivers = [], readers = [] } = config.tls ?? {};
  const { relayers = [], agents = [] } = config.tls ?? {};
  const named = [...operators, ...gateways, ...backups, ...readers, ...relayers, ...agents];
  const hasRole = (caller: Caller) =>
    mayOperate(caller, named) || groupOf(caller) !== undefined || archiverZoneOf(caller, archivers) !== undefined;
  const knows = (caller: Caller) => hasRole(caller) || isKnownCaller(caller, [], () => host.services()?.directory());
  const calls = createMiddleware({ metrics, log, knows, note: host.note });
  const auditAccess = createPrivateAccessAudit(host.note);
  const maxBytesByMethod: Readonly<Record<string, number>> = {
    Submit: maxPaymentMessageBytes + config.limits.privateBytes + maxTraceparentsLength + framingBytes,
    WatchSettlements: 128 << 10,
    GetPrivate: maxPrivateRequestBytes,
    RefreshProof: 1 << 20,
    ReadPrivatePayloads: 4 << 20,
    ReportArchive: 4 << 20,
    FindMessages: 34 * maxPrivateQueries + framingBytes,
    FindPayments: 32 * maxMessagePayments + framingBytes,
    FindPending: 18 * maxMessagePayments + framingBytes,
    ProvideGenesis: maxGenesisBytes,
    SubmitGovernance: maxGovernanceBytes,
    SubmitOrder: 128 << 10,
    ProvideState: maxStatePartBytes,
  };
  return startRpcServer({
    host: config.host,
    port: config.port,
    tls: options.tls,
    limits: config.limits,
    knows,
    hasRole,
    gateways,
    keepSecurityLine: keepInTrail(host.note),
    sites: () => host.services()?.sites(),
    banks: () => host.services()?.directory(),
    maxRequestBytes: (method) => maxBytesByMethod[method] ?? defaultMaxRequestBytes,
    shed(method, caller, first) {
      if (method === "Submit") shedSubmission({ host, metrics, gateways }, caller, first);
    },
    metrics,
    log,
    routes: (router) => {
      const roles = { operators, gateways, readers, archivers, relayers, agents };
      routeSettlement(router, {
        services: () => requireServices(host),
        calls,
        metrics,
        telemetry,
        watchers,
        auditAccess,
        ...roles,
      });
      routeNetting(router, { services: () => requireServices(host), calls, ...roles });
      routeLinks(router, { services: () => requireServices(host), calls, ...roles });
      routeArchive(router, { host, calls, readers: archivers }, auditAccess);
      routeBackup(router, { host, calls, readers: [...operators, ...backups] }, archivers);
      const { settlementLatency, release } = options;
      routeAdmin(router, { host, calls, log, watchers, operators, settlementLatency, release });
    },
  });
}
