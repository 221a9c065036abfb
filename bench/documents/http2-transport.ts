/** HTTP/2 on the client port: one connection for all of a bank's posts and feeds. */
import { connect } from "node:http2";
import { createFeedReader, feedPathsOf } from "./http-transport.ts";
import type { Transport } from "./transport.ts";

const windowBytes = 4 << 20;
const post = { ":method": "POST", ":path": "/iso20022", "content-type": "application/xml", accept: "application/xml" };

export const http2Transport: Transport = ({ bic, ports, secureContext, servername }, cursors, listener) => {
  const settings = { initialWindowSize: windowBytes };
  const session = connect(`https://127.0.0.1:${ports.clients}`, { secureContext, servername, settings });
  const fail = ({ message }: Error) => listener.failed(message);
  session.on("connect", () => session.setLocalWindowSize(windowBytes)).on("error", fail);
  for (const [feed, path] of feedPathsOf(bic, cursors))
    session
      .request({ ":path": path })
      .on("error", fail)
      .setEncoding("latin1")
      .on("data", createFeedReader(feed, listener));
  return {
    submit(uetr, xml) {
      const stream = session.request({ ...post, "content-length": xml.length }).on("error", fail);
      stream.on("response", ({ ":status": status }) => {
        if (status === 200) listener.accepted(uetr);
        else if (status === 429) listener.throttled(uetr);
        else listener.failed(`a document got ${status}`);
      });
      stream.resume().end(xml, "latin1");
    },
    close: () => session.destroy(),
  };
};
