/**
 * `node testkit/control-plane/main.ts up | down`: a Kubernetes API for development, without nodes. `up` prints its address
 * and returns; it runs until `down` or the machine's shutdown. Only one runs at a time.
 */
import { dirname } from "node:path";
import { buildBinary } from "./build-kubernetes-binary.ts";
import { startControlPlane } from "./control-plane.ts";
import { commands, runDaemonCommand } from "./daemon-up-down-commands.ts";

const [, , argument] = process.argv;
const command = commands.find((each) => each === argument);
if (command === undefined) {
  console.error("usage: node testkit/control-plane/main.ts up | down");
  process.exit(2);
}
if (command === "up") await buildBinary(console.error);
await runDaemonCommand(command, {
  name: "control-plane",
  async start() {
    const binary = await buildBinary(console.error);
    const { kubeconfig, stop } = await startControlPlane(binary);
    return { message: `export KUBECONFIG=${kubeconfig} PATH=${dirname(binary.kubectl)}:$PATH`, stop };
  },
});
