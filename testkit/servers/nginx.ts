/** Debian's nginx as a bank's reverse proxy, with its default buffers, limits and timeouts. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findFreePort } from "../../lib/testing/free-port.ts";
import { install } from "../programs/programs.ts";
import { eventually } from "../wait.ts";

export interface Nginx extends AsyncDisposable {
  /** Plain HTTP, on the loopback address. */
  readonly url: string;
  /** Returns the status of each response that has ended, in order. */
  statuses(): readonly number[];
}

/** Proxies to `target`, an origin. `directives` go into the location, such as those for a client certificate. */
export async function startNginx(target: string, directives = ""): Promise<Nginx> {
  const program = join(install("nginx"), "usr/sbin/nginx");
  const port = await findFreePort();
  const folder = mkdtempDisposableSync(join(tmpdir(), "swarm-nginx-"));
  const path = (name: string) => join(folder.path, name);
  // Under root, the workers run as `nobody`.
  chmodSync(folder.path, 0o755);
  const buffers = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  const config = `daemon off;
    pid ${path("pid")};
    error_log stderr crit;
    events {}
    http {
      ${buffers.map((kind) => `${kind}_temp_path ${path(kind)};`).join("\n")}
      log_format status $status;
      access_log ${path("statuses")} status;
      server {
        listen 127.0.0.1:${port};
        location / { proxy_pass ${target}; ${directives} }
      }
    }`;
  writeFileSync(path("nginx.conf"), config);
  const command = [program, "-c", path("nginx.conf"), "-e", "stderr"];
  const proxy = spawn("setpriv", ["--pdeathsig", "TERM", ...command], { stdio: "inherit" });
  const exited = once(proxy, "exit");
  await eventually(() => once(connect(port, "127.0.0.1").end(), "connect"), 10_000);
  return {
    url: `http://127.0.0.1:${port}`,
    statuses: () => readFileSync(path("statuses"), "utf8").split("\n").filter(Boolean).map(Number),
    async [Symbol.asyncDispose]() {
      proxy.kill();
      await exited;
      folder.remove();
    },
  };
}
