/** Clients of validators, for commands. */
import { type Client, createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { withReadDeadline } from "../../lib/net/timeout-after-io-transport.ts";
import { AdminService, SettlementService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { tryReadFile } from "../client/read-file.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type Failed, failed } from "./api-error-messages.ts";
import { findValidators, type OpenAccess, type ValidatorOptions } from "./find-swarm-endpoints.ts";

export interface ValidatorClient {
  readonly url: string;
  readonly settlement: Client<typeof SettlementService>;
  readonly admin: Client<typeof AdminService>;
}

/** Above the largest proof. */
const defaultMaxBytes = 17 << 20;

/** Finds the validators to ask. Connections open with the first call. */
export async function connectValidators(
  open: OpenAccess,
  options: ValidatorOptions & { readonly archive?: string },
  readMaxBytes = defaultMaxBytes,
): Promise<
  | {
      readonly kind: "found";
      readonly validators: readonly ValidatorClient[];
      readonly archives: readonly ValidatorClient[];
    }
  | Failed
> {
  const found = await findValidators(open, options);
  if (found.kind === "failed") return found;
  const nodeOptions: { cert?: Buffer; key?: Buffer; ca?: Buffer } = {};
  for (const name of ["cert", "key", "ca"] as const) {
    const file = options[name];
    if (file === undefined) continue;
    const pem = tryReadFile(file);
    if (!pem) return failed(exitCodes.usage, `${file} cannot be read.`);
    nodeOptions[name] = pem;
  }
  // Idle connections are closed, so that the command can end.
  const settings = { httpVersion: "2", nodeOptions, readMaxBytes, idleConnectionTimeoutMs: 50 } as const;
  const connect = (url: string) => {
    const transport = withReadDeadline(createConnectTransport({ ...settings, baseUrl: url }));
    return {
      url,
      settlement: createClient(SettlementService, transport),
      admin: createClient(AdminService, transport),
    };
  };
  const archives = options.archive === undefined ? (found.archives ?? []) : [options.archive];
  return { kind: "found", validators: [...new Set(found.urls)].map(connect), archives: archives.map(connect) };
}
