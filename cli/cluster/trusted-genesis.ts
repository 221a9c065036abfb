/** The trusted genesis document from which everything is verified: from a file, or from the API server. */
import { type TrustedGenesis, trustGenesis } from "../../operator/settlement-proof-verification.ts";
import { tryReadFile } from "../client/read-file.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { type Failed, failed } from "./api-error-messages.ts";
import { findGenesis, type OpenAccess } from "./find-swarm-endpoints.ts";

type GenesisResult = { readonly kind: "trusted"; readonly genesis: TrustedGenesis } | Failed;

export async function loadTrustedGenesis(
  open: OpenAccess,
  swarm: string | undefined,
  file: string | undefined,
): Promise<GenesisResult> {
  if (file !== undefined) return loadGenesisFile(file);
  const found = await findGenesis(open, swarm);
  return found.kind === "failed" ? found : parseTrustedGenesis(found.document, found.name);
}

export function loadGenesisFile(file: string): GenesisResult {
  const document = tryReadFile(file)?.toString("utf8");
  return document === undefined
    ? failed(exitCodes.usage, `${file} cannot be read.`)
    : parseTrustedGenesis(document, file);
}

function parseTrustedGenesis(document: string, name: string): GenesisResult {
  const trusted = trustGenesis(document);
  return trusted.kind === "invalid" ? failed(exitCodes.usage, `${name}: ${trusted.reason}.`) : trusted;
}
