import { spawn } from "node:child_process";
import { connect, createServer } from "node:net";
import { expect, test } from "vitest";

test.each([
  ["listen", () => createServer().listen(0, "127.0.0.1")],
  ["connect", () => connect(1, "127.0.0.1")],
  ["spawn", () => spawn("true")],
])("a unit test cannot %s, and is told where it belongs", (_, attempt) => {
  expect(attempt).toThrow("*.io.test.ts");
});
