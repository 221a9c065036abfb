/** The trusted genesis document from which everything is verified: from a file, or from the API server. */
import { readFileSync } from "node:fs";
import { type TrustedGenesis, trustGenesis } from "../../operator/verification.ts";
import { exitCodes } from "../output/exit.ts";
import { type Failed, failed } from "./failures.ts";
import { findGenesis, type OpenAccess } from "./find.ts";

type Trust = { readonly kind: "trusted"; readonly genesis: TrustedGenesis } | Failed;

export async function findTrust(open: OpenAccess, swarm: string | undefined, file: string | undefined): Promise<Trust> {
  if (file !== undefined) return trustFile(file);
  const found = await findGenesis(open, swarm);
  return found.kind === "failed" ? found : trust(found.document, found.name);
}

export function trustFile(file: string): Trust {
  const document = readOrNothing(file)?.toString("utf8");
  return document === undefined ? failed(exitCodes.usage, `${file} cannot be read.`) : trust(document, file);
}

function trust(document: string, name: string): Trust {
  const trusted = trustGenesis(document);
  return trusted.kind === "invalid" ? failed(exitCodes.usage, `${name}: ${trusted.reason}.`) : trusted;
}

export function readOrNothing(file: string | number): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}
