/**
 * Lets one scenario use clients in several languages. A driver is a process around a generated client: it reads one
 * `Call` per line, runs them concurrently, and writes `[id, Result]` for each. It knows no operation and never retries.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { withHangLimit } from "../../../lib/testing/cpu-speed-clock.ts";
import { type Command, openApiText } from "./builds.ts";

export interface Connection {
  readonly url: string;
  readonly bic: string;
  /** A folder with tls.crt, tls.key and ca.crt. */
  readonly tls?: string;
}

/** By their names in the document. `body` is the XML to send. A JSON body is named `OPERATIONRequest`, as generators do. */
export type Parameters = Readonly<Record<string, string | number | object>>;

interface Call {
  readonly id: number;
  readonly connection: Connection;
  readonly tag: string;
  readonly operation: string;
  readonly parameters: Parameters;
  /** The values of the path's parameters again, in order: Go's reflection does not know their names. */
  readonly path: readonly unknown[];
  /** The name of each status's schema: Java's clients leave it to their caller to parse an error. */
  readonly types: Readonly<Record<string, string | undefined>>;
}

export interface Result {
  /** 0 if the client has thrown without a status. */
  readonly status: number;
  /** The generated class, `bytes` or `failure`. */
  readonly type: string;
  /** Only the fields that the class declares; the bytes in base64; or the exception. */
  readonly value: ReturnType<typeof JSON.parse>;
}

export interface Driver extends AsyncDisposable {
  /** Rejects only if the driver has ended or hangs. */
  readonly call: (connection: Connection, operation: string, parameters?: Parameters) => Promise<Result>;
}

interface Operation {
  readonly operationId: string;
  readonly tags: readonly [string];
  readonly responses: Record<string, { content?: Record<string, { schema?: { $ref?: string } }> }>;
}

function describeOperation(path: string, { tags: [tag], responses }: Operation) {
  const types: Record<string, string | undefined> = {};
  for (const [status, { content = {} }] of Object.entries(responses))
    types[status] = Object.values(content)[0]?.schema?.$ref?.split("/").at(-1);
  return { tag, types, pathNames: path.match(/(?<=\{)\w+/g) ?? [] };
}

const paths: Record<string, Record<string, Operation>> = JSON.parse(openApiText).paths;

/** All operations of the document, by operationId. */
export const operations = new Map(
  Object.entries(paths).flatMap(([path, methods]) =>
    Object.values(methods).map((operation) => [operation.operationId, describeOperation(path, operation)] as const),
  ),
);

export function startDriver([program, ...args]: Command): Driver {
  // The locale of a bare container, in which a client that relies on the platform's charset loses letters.
  const child = spawn(program, args, { env: { ...process.env, LC_ALL: "C" }, stdio: ["pipe", "pipe", "inherit"] });
  const exited = once(child, "exit");
  const waiting = new Map<number, (result: Result) => void>();
  let calls = 0;
  createInterface(child.stdout).on("line", (line) => {
    const [id, result] = JSON.parse(line);
    waiting.get(id)?.(result);
    waiting.delete(id);
  });
  // A call learns of the end from `exited`.
  child.stdin.on("error", () => {});
  return {
    call(connection, operation, parameters = {}) {
      const { tag, types, pathNames } = operations.get(operation) ?? assert.fail(`there is no ${operation}`);
      const path = pathNames.map((name) => parameters[name]);
      const call: Call = { id: calls++, connection, tag, operation, parameters, path, types };
      child.stdin.write(`${JSON.stringify(call)}\n`);
      const answered = new Promise<Result>((resolve) => waiting.set(call.id, resolve));
      const ended = exited.then(() => assert.fail(`the driver ended during ${operation}`));
      return withHangLimit(120_000, () => `${operation} hangs`, Promise.race([answered, ended]));
    },
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await exited;
    },
  };
}
