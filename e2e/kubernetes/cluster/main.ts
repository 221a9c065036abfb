/**
 * `node e2e/kubernetes/cluster/main.ts up | down`: a Kubernetes cluster for development, with four nodes in four regions and this
 * repository's images on each. `up` prints its address and returns; the cluster runs until `down` or the machine's
 * shutdown.
 */
import { dirname } from "node:path";
import { commands, runDaemonCommand } from "../../../testkit/control-plane/daemon-up-down-commands.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { images } from "../../../tools/image/config.ts";
import { installClusterPrograms, startCluster } from "./cluster.ts";
import { loadImage } from "./load-image.ts";

const regions = ["eu-west", "us-east", "ap-south", "eu-north"];

const [, , argument] = process.argv;
const command = commands.find((each) => each === argument);
if (command === undefined) {
  console.error("usage: node e2e/kubernetes/cluster/main.ts up | down");
  process.exit(2);
}
if (command === "up") installClusterPrograms();
await runDaemonCommand(command, {
  name: "cluster",
  async start() {
    const cluster = await startCluster({ regions });
    const { plane, nodes, stop } = cluster;
    for (const image of images) await loadImage(cluster, image);
    const inside = nodes.map(({ name, pid }) => `# on ${name}: nsenter --target ${pid} --mount --net COMMAND`);
    return {
      message: [...inside, `export KUBECONFIG=${plane.kubeconfig} PATH=${dirname(install("kubectl"))}:$PATH`].join(
        "\n",
      ),
      stop,
    };
  },
});
