/** `swarm proof fetch UETR` */

import { writeFileSync } from "node:fs";
import { agentName } from "../../gateway/iso20022/field-validation.ts";
import { handleOf, ledgerIdsOf, shownIds, type UetrKind } from "../../gateway/iso20022/shown-ids.ts";
import { fetchProofWithArchives } from "../client/fetch-payment-proof.ts";
import type { OpenAccess, ValidatorOptions } from "../cluster/find-swarm-endpoints.ts";
import { connectValidators } from "../cluster/validator-client.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { ProofResult } from "./json-output-schemas.ts";

export interface ProofOptions extends ValidatorOptions {
  readonly out?: string;
  readonly archive?: string;
  /** BIC of the sender. */
  readonly from?: string;
  readonly type?: UetrKind;
}

/** Fetches the proof from any validator and writes it to a file, or to standard output for `-`. */
export async function showProof(
  open: OpenAccess,
  text: string,
  options: ProofOptions,
  output: Output,
): Promise<ExitCode> {
  const [id] = ledgerIdsOf(text);
  if (id === undefined) {
    output.error(`${text} is not a UETR, which has 36 characters, such as 8a562c67-ca16-48ba-b074-65581be6f001.`);
    return exitCodes.usage;
  }
  const found = await connectValidators(open, options);
  if (found.kind === "failed") return output.fail(found.code, found.reason);
  const proof = await fetchProofWithArchives(
    found.validators.map(({ settlement }) => settlement),
    text,
    { from: options.from && agentName(options.from), type: options.type },
    found.archives.map(({ settlement }) => settlement),
  );
  switch (proof.kind) {
    case "unreachable":
      return output.fail(exitCodes.unreachable, "Too few validators answer. Is the swarm still running?");
    case "unknown":
      return output.fail(exitCodes.unreachable, `Whether there is a proof is unknown: ${proof.reason}`);
    case "none":
      return output.fail(exitCodes.notFound, `There is no proof: ${proof.reason}`);
    case "proof": {
      const ids = shownIds(id.uetr);
      const file = options.out ?? `${handleOf(ids)}.proof`;
      if (file === "-") {
        process.stdout.write(proof.bytes);
        return exitCodes.ok;
      }
      try {
        writeFileSync(file, proof.bytes);
      } catch (error) {
        output.error(`${file} cannot be written: ${error instanceof Error ? error.message : error}.`);
        return exitCodes.usage;
      }
      const { length } = proof.bytes;
      const swarm = options.swarm ? ` --swarm ${options.swarm}` : "";
      if (output.json) writeJson(output, { ...ids, file, bytes: length } satisfies ProofResult);
      else output.line(`${file}: ${length} bytes. Verify it with: swarm proof verify ${file}${swarm}`);
      return exitCodes.ok;
    }
  }
}
