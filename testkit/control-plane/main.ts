/**
 * `node testkit/control-plane/main.ts up | down`: a Kubernetes API for development, without nodes. `up` prints its address
 * and returns; it runs until `down` or the machine's shutdown. Only one runs at a time.
 */
import { dirname } from "node:path";
import { install } from "../programs/programs.ts";
import { startControlPlane } from "./control-plane.ts";
import { commands, runDaemonCommand } from "./daemon-up-down-commands.ts";

const [, , argument] = process.argv;
const command = commands.find((each) => each === argument);
if (command === undefined) {
  console.error("usage: node testkit/control-plane/main.ts up | down");
  process.exit(2);
}
await runDaemonCommand(command, {
  name: "control-plane",
  async start() {
    const { kubeconfig, stop } = await startControlPlane();
    return { message: `export KUBECONFIG=${kubeconfig} PATH=${dirname(install("kubectl"))}:$PATH`, stop };
  },
});
