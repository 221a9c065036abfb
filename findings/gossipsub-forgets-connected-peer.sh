#!/usr/bin/env bash
# One would expect: gossipsub keeps sending to a subscriber while they are connected and its own stream to that
#   subscriber is healthy, or opens a new stream.
# What happens: @libp2p/gossipsub 17.2.9 keeps its state by peer. When the newest stream from a peer is reset, for
#   example on a spare connection, it forgets the peer with its subscriptions, and half-closes its own stream on the
#   connection that stays. It opens no new one, and that stream's `status` stays "open". A new connection mends it.
# What to do: check at intervals that each peer has an outbound /meshsub/ stream whose `writeStatus` is "writable", and
#   connect again if it has none.
# Source: `handlePeerReadStreamError` and `removePeer` in src/gossipsub.ts of that version.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
echo '{}' > package.json
npm install --silent --no-audit --no-fund @libp2p/gossipsub@17.2.9 libp2p@3.6.2 @libp2p/identify@4.1.23 \
  @libp2p/tcp@11.0.37 @libp2p/tls@3.1.20 @libp2p/yamux@8.0.16

cat > show.mjs << 'END'
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { gossipsub } from "@libp2p/gossipsub";
import { identify } from "@libp2p/identify";
import { tcp } from "@libp2p/tcp";
import { tls } from "@libp2p/tls";
import { yamux } from "@libp2p/yamux";
import { createLibp2p } from "libp2p";

const start = () =>
  createLibp2p({
    addresses: { listen: ["/ip4/127.0.0.1/tcp/0"] },
    transports: [tcp()],
    connectionEncrypters: [tls()],
    streamMuxers: [yamux()],
    services: { identify: identify(), gossip: gossipsub() },
  });
const [publisher, subscriber] = [await start(), await start()];
const { gossip } = publisher.services;
const isSubscribed = () => gossip.getSubscribers("news").length > 0;

async function until(isTrue) {
  for (const end = Date.now() + 30_000; !isTrue() && Date.now() < end; ) await sleep(50);
}

async function publish(when) {
  const received = once(subscriber.services.gossip, "message", { signal: AbortSignal.timeout(30_000) });
  const outcome = await Promise.all([gossip.publish("news", Buffer.from(when)), received]).then(
    () => "delivered",
    (error) => error.message,
  );
  console.log(`${when}: ${outcome}`);
}

const dial = () => subscriber.dial(publisher.getMultiaddrs(), { force: true });
const streamsOf = (connection, wanted) =>
  connection.streams.filter(({ protocol, direction }) => protocol.startsWith("/meshsub/") && direction === wanted);

subscriber.services.gossip.subscribe("news");
const first = await dial();
await until(() => isSubscribed() && gossip.streamsOutbound.size > 0);
const [kept] = publisher.getConnections();
const [own] = streamsOf(kept, "outbound");
await publish("one connection");

const spare = await dial();
const stream = await spare.newStream(own.protocol);
await until(() => publisher.getConnections().flatMap((each) => streamsOf(each, "inbound")).length === 2);
await publish("a second stream on a spare connection");

stream.abort(new Error("not needed"));
await until(() => !isSubscribed());
await spare.close();
// That is ten heartbeats, in which the library could have recovered.
await sleep(10_000);
await publish("after its reset");
console.log(`first connection: ${kept.status}; own stream: ${own.status}, writeStatus ${own.writeStatus}`);

await first.close();
await until(() => publisher.getConnections().length === 0);
await dial();
await until(() => isSubscribed() && gossip.streamsOutbound.size > 0);
await publish("a new connection");
process.exit();
END

seen=$(node show.mjs)
echo "@libp2p/gossipsub $(node -p 'require("./node_modules/@libp2p/gossipsub/package.json").version')"
echo "$seen"
[ "$seen" = "one connection: delivered
a second stream on a spare connection: delivered
after its reset: PublishError.NoPeersSubscribedToTopic
first connection: open; own stream: open, writeStatus closed
a new connection: delivered" ]
