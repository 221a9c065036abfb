import { Command } from "commander";
import { expect, test } from "vitest";
import { createCommandBuilder } from "../parsing/command-builder.ts";
import { createRecordingOutput } from "../testing/recording-output.ts";
import { addAuditCommands } from "./commands.ts";

/** Returns the exit code and the output of `kubectl swarm audit`. */
async function auditAsPlugin(args: string): Promise<string> {
  const program = new Command();
  const output = createRecordingOutput();
  const codes: number[] = [];
  const end = (code: number) => void codes.push(code);
  addAuditCommands(createCommandBuilder(program, { plugin: true, outputOf: () => output, end }));
  await program.parseAsync(args.split(" "), { from: "user" });
  return `${codes}: ${output.lines.join("\n")}`;
}

test.each(["verify", "show", "residency", "incident"])(
  "the plugin's %s reads only trails that are named",
  async (name) => {
    expect(await auditAsPlugin(name)).toMatch(/^2: .* Name the folders with the trails\.$/);
    expect(await auditAsPlugin(`${name} absent`)).toBe("3: There is no audit trail in absent.");
  },
);

test("the plugin does not sign with the development auditor's keys", async () => {
  expect(await auditAsPlugin("sign archive --genesis genesis.json -o day.json")).toMatch(/^2: .* --keys FOLDER\.$/);
});
