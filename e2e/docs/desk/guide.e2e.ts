/** The day of the desk's guide, by its commands alone. */
import { test } from "vitest";
import { runDocCommands } from "../../../testkit/docs/command-runner.ts";
import { useDevnet } from "./devnet.ts";

const { terminal } = await useDevnet();

test("the guide's commands print what it says", async () => {
  await runDocCommands("integration/desk.md", terminal);
});
