/** `swarm audit keys`, and the auditor's signatures of other commands. */
import { join } from "node:path";
import type { AuditorSigner } from "../../protocol/audit/auditor-cosignature.ts";
import { makeAuditorKeys, withAuditorKeys } from "../client/auditor-key-folder.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";

export async function generateAuditorKeys(folder: string, output: Output): Promise<ExitCode> {
  return reportSigningErrors(output, async () => {
    await makeAuditorKeys(folder);
    const forReaders = join(folder, "auditor.pub");
    const forValidators = join(folder, "trail.pub");
    output.line(`Give ${forReaders} to verifiers of signed totals, and ${forValidators} to the validators.`);
    return exitCodes.ok;
  });
}

export const withSigners = (
  folder: string,
  output: Output,
  use: (signers: readonly AuditorSigner[]) => Promise<ExitCode>,
): Promise<ExitCode> => reportSigningErrors(output, () => withAuditorKeys(folder, use));

async function reportSigningErrors(output: Output, act: () => Promise<ExitCode>): Promise<ExitCode> {
  try {
    return await act();
  } catch (error) {
    return output.fail(exitCodes.failed, `Nothing was signed: ${error instanceof Error ? error.message : error}.`);
  }
}
