/** Faults inside a running process that has no code for them. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, test } from "vitest";
import { runProcess } from "../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { shiftDate } from "./clock-faults.ts";
import { breakVolume } from "./disk-faults.ts";
import { runInProcess } from "./inspector-code-injection.ts";

/** A program that repeatedly writes to its file, and prints the result and the current year. */
const program = `
  import fs from "node:fs";
  const file = fs.openSync(process.argv[1], "a");
  setInterval(() => fs.writev(file, [Buffer.from("x")], (error) =>
    console.log(error?.code ?? "written", new Date().getFullYear() - new Date(Date.now()).getFullYear(), Date.now())), 10);
`;

test("injects and removes clock and disk faults in a running process", async () => {
  const directory = temporaryFolder();
  const child = spawn(process.execPath, ["--input-type=module", "-e", program, join(directory, "file")]);
  const pid = child.pid ?? 0;
  let stderr = "";
  child.stderr.on("data", (piece: Buffer) => {
    stderr += piece;
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  /** Waits for the next line that matches. */
  const waitForLine = async (holds: (outcome: string, offset: number) => boolean) => {
    for (;;) {
      const { value } = await lines.next();
      if (value === undefined) throw new Error(`it ended: ${stderr}`);
      const [outcome = "", years, now] = value.split(" ");
      expect(years).toBe("0");
      if (holds(outcome, Number(now) - Date.now())) return;
    }
  };
  try {
    await waitForLine((outcome) => outcome === "written");
    const hour = 3_600_000;
    await runInProcess(pid, shiftDate, hour, 60_000);
    await waitForLine((outcome, offset) => outcome === "written" && offset > hour / 2);
    const broken = { directory, methods: ["write"], errno: 5, code: "EIO", chances: 1, ms: 60_000 };
    await runInProcess(pid, breakVolume, broken);
    await waitForLine((outcome, offset) => outcome === "EIO" && offset > hour / 2);
    await runInProcess(pid, shiftDate, 0, 0);
    await waitForLine((outcome, offset) => outcome === "EIO" && offset < hour / 2);
    await runInProcess(pid, breakVolume, { ...broken, directory: "" });
    await waitForLine((outcome) => outcome === "written");
  } finally {
    child.kill("SIGKILL");
    await once(child, "exit");
  }
});

test("a broken volume fails the reads of an archive's store that is open already", async () => {
  const reader = `
    import { openDirectoryStore } from "./archive/stores/directory-store.ts";
    import { breakVolume } from "./chaos/devnet/disk-faults.ts";
    const store = openDirectoryStore(process.argv[1]);
    await store.put("key", Buffer.from("content"));
    breakVolume({ directory: process.argv[1], methods: ["read"], errno: 5, code: "EIO", chances: 1, ms: 60_000 });
    for (const { reason } of await Promise.allSettled([store.get("key", 8), store.getPart("key", 1, 2)]))
      console.log(reason?.message);
  `;
  const args = ["--input-type=module", "-e", reader, temporaryFolder()];
  const { stdout, stderr } = await runProcess(process.execPath, args, { cwd: join(import.meta.dirname, "../..") });
  expect(stdout, stderr).toBe("the directory: EIO\n".repeat(2));
});

test("an exception in the target process reaches the caller", async () => {
  const child = spawn(process.execPath, ["-e", "setInterval(() => {}, 1000); console.log()"]);
  // Before Node has installed its handler, the signal would end the process.
  await once(child.stdout, "data");
  const fail = () => {
    throw new Error("no such luck");
  };
  await expect(runInProcess(child.pid ?? 0, fail)).rejects.toThrow("no such luck");
  child.kill("SIGKILL");
});
