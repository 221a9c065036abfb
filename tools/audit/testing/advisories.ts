import { once } from "node:events";
import { mkdtempDisposableSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

export const npmAdvisories = "/-/npm/v1/security/advisories/bulk";

/** The answers of npm's registry and of Go's database (go.dev/doc/security/vuln/database) when they know of nothing. */
export const noAdvisories = {
  [npmAdvisories]: {},
  "/index/db.json.gz": { modified: "2026-01-01T00:00:00Z" },
  "/index/modules.json.gz": [],
};

/** Serves JSON by path, and 404 otherwise. `env` points an audit at this server. */
export async function serveAdvisories(answers: Readonly<Record<string, object>>) {
  const stack = new AsyncDisposableStack();
  const server = createServer((request, response) => {
    request.resume();
    const answer = answers[request.url ?? ""];
    const text = JSON.stringify(answer ?? {});
    response.writeHead(answer ? 200 : 404, { "content-type": "application/json" });
    response.end(request.url?.endsWith(".gz") ? gzipSync(text) : text);
  });
  await once(stack.use(server).listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  // npm caches the answers.
  const cache = stack.use(mkdtempDisposableSync(join(tmpdir(), "audit-")));
  return {
    env: { npm_config_registry: url, npm_config_cache: cache.path, GOVULNDB: url },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}
