import { type Connection, connectValidator } from "../../client/connect.ts";
import { equalTrust, type Trust } from "../../client/trust.ts";
import { tryReadFile } from "../client/read-file.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type Failed, failed } from "./api-error-messages.ts";
import { findValidators, type OpenAccess, type ValidatorOptions } from "./find-swarm-endpoints.ts";

/** Finds the validators to ask. Connections open with the first call. */
export async function connectValidators(
  open: OpenAccess,
  options: ValidatorOptions & { readonly archive?: string },
  maxBytes?: number,
): Promise<
  | {
      readonly kind: "found";
      readonly validators: readonly Connection[];
      readonly archives: readonly Connection[];
    }
  | Failed
> {
  const found = await findValidators(open, options);
  if (found.kind === "failed") return found;
  const nodeOptions: { cert?: string; key?: string; ca?: string } = {};
  for (const name of ["cert", "key", "ca"] as const) {
    const file = options[name];
    if (file === undefined) continue;
    const pem = tryReadFile(file);
    if (!pem) return failed(exitCodes.usage, `${file} cannot be read.`);
    nodeOptions[name] = pem.toString();
  }
  const connect = (url: string) => connectValidator(url, { tls: () => nodeOptions, maxBytes });
  const archives = options.archive === undefined ? (found.archives ?? []) : [options.archive];
  return { kind: "found", validators: [...new Set(found.urls)].map(connect), archives: archives.map(connect) };
}

/** A command knows validators by address, and assumes that at most a third of those that it was given lie. */
export const trustIn = (validators: readonly Connection[]): Trust => equalTrust(validators.map(({ url }) => url));
