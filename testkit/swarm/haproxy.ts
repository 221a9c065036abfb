/** HAProxy as the load balancer in front of a site's seats. */
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { install } from "../programs/programs.ts";
import type { SwarmOptions } from "./swarm.ts";

/** Idle connections end after a minute, as at many cloud load balancers. */
const settings = `global
  maxconn 400
  nbthread 1
defaults
  mode tcp
  retries 0
  timeout connect 2s
  timeout client 60s
  timeout server 60s
`;

/** Launch the site with `announce`, then call `start`, which returns the function that stops the proxy. */
export function createHaproxy() {
  const program = install("haproxy");
  let config = settings;
  const announce: NonNullable<SwarmOptions["announce"]> = (seat, backends, { addresses }) => {
    function listen(use: keyof typeof backends): number {
      const port = addresses.other(seat, `proxy-${use}`);
      config += `listen ${seat}-${use}\n  bind 127.0.0.1:${port}\n  server seat 127.0.0.1:${backends[use]}\n`;
      return port;
    }
    return { host: "localhost", port: listen("p2p"), rpcPort: listen("rpc") };
  };
  function start(directory: string): () => void {
    const file = join(directory, "haproxy.cfg");
    writeFileSync(file, config);
    const proxy = spawn("setpriv", ["--pdeathsig", "KILL", program, "-db", "-f", file], { stdio: "inherit" });
    return () => proxy.kill();
  }
  return { announce, start };
}
