/** Serves all services of one validator on one port. */
import type { ValidatorConfig } from "../config.ts";
import { type AdminOptions, routeAdmin } from "./admin.ts";
import { routeBackup } from "./backup.ts";
import { type Caller, isKnown } from "./caller.ts";
import { createCalls } from "./calls.ts";
import type { Host } from "./host.ts";
import type { Log } from "./logging.ts";
import type { Metrics } from "./metrics.ts";
import { type RpcServer, startRpcServer, type TlsTexts } from "./server.ts";
import { largestMessage, routeSettlement } from "./settlement.ts";
import { shedSubmission } from "./shedding.ts";
import type { Telemetry } from "./telemetry.ts";
import { createWatchers } from "./watchers.ts";

export interface RpcOptions {
  readonly config: ValidatorConfig["rpc"];
  /** Contents of the files that `config.tls` names. */
  readonly tls: TlsTexts | undefined;
  readonly host: Host;
  readonly metrics: Metrics;
  readonly log: Log;
  readonly telemetry: Telemetry;
  readonly settlementLatency: AdminOptions["settlementLatency"];
  readonly release: AdminOptions["release"];
}

/** Bytes that field tags, lengths and a traceparent add to a submission. */
const framing = 1_024;
const largestGenesis = 8 << 20;
const largestGovernance = 64 << 10;
const largestStatePart = (1 << 20) + 1_024;
const smallRequest = 4 << 10;

/** Starts listening. Rejects if the address cannot be bound or the TLS files are no certificate and key. */
export function startRpc(options: RpcOptions): Promise<RpcServer> {
  const { config, host, metrics, log, telemetry } = options;
  const watchers = createWatchers(config.limits.watchers);
  const { operators, gateways, backups } = config.tls ?? { operators: [], gateways: [], backups: [] };
  const named = [...operators, ...gateways, ...backups];
  const knows = (caller: Caller) => isKnown(caller, named, () => host.services()?.directory());
  const calls = createCalls({ metrics, log, knows, note: host.note });
  const largest: Readonly<Record<string, number>> = {
    Submit: largestMessage + config.limits.privateBytes + framing,
    ProvideGenesis: largestGenesis,
    SubmitGovernance: largestGovernance,
    ProvideState: largestStatePart,
  };
  return startRpcServer({
    host: config.host,
    port: config.port,
    tls: options.tls,
    limits: config.limits,
    knows,
    largestRequest: (method) => largest[method] ?? smallRequest,
    shed(method, caller, first) {
      if (method === "Submit") shedSubmission({ host, metrics, gateways }, caller, first);
    },
    metrics,
    log,
    routes: (router) => {
      routeSettlement(router, { host, calls, metrics, telemetry, watchers, operators, gateways });
      routeBackup(router, { host, calls, readers: [...operators, ...backups] });
      const { settlementLatency, release } = options;
      routeAdmin(router, { host, calls, log, watchers, operators, settlementLatency, release });
    },
  });
}
