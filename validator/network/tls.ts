/**
 * Runs libp2p's TLS on the TCP socket itself. `@libp2p/tls` runs Node's TLS over a stream in JavaScript, which costs a
 * copy and several turns of the event loop for each record. Handshake and checks are the same, so each end may use
 * either.
 */
import { Socket } from "node:net";
import { connect, TLSSocket } from "node:tls";
import { publicKeyToProtobuf } from "@libp2p/crypto/keys";
import type {
  ConnectionEncrypter,
  MessageStream,
  SecureConnectionOptions,
  StreamMuxerFactory,
} from "@libp2p/interface";
import { type TLSComponents, tls } from "@libp2p/tls";
import { encodeSignatureData, toMessageStream, toNodeDuplex, verifyPeerCertificate } from "@libp2p/tls/utils";
import { Extension, PemConverter, X509CertificateGenerator } from "@peculiar/x509";
import { hybridOnly } from "../../lib/net/key-exchange.ts";
import { skipUnobservedEvents } from "./muxer.ts";

/** Maximum bytes that TLS buffers before the muxer has to wait. An urgent frame waits behind at most this much. */
const writeAheadBytes = 256 * 1024;
/** The protocol name for "no muxer was agreed during the handshake". */
const noMuxer = "libp2p";

type Secured = Awaited<ReturnType<ConnectionEncrypter["secureInbound"]>>;

/** Calls `onHandshake` for each peer that answers an outbound dial, when its handshake begins. */
export function directTls(
  onHandshake: (peer: string) => void = () => {},
): (components: TLSComponents) => ConnectionEncrypter {
  return (components) => {
    const certificate = createCertificate(components.privateKey);

    async function secure<Stream extends MessageStream>(
      connection: Stream,
      isServer: boolean,
      options?: SecureConnectionOptions,
    ): Promise<Secured> {
      const muxers = components.upgrader.getStreamMuxers();
      let muxer: StreamMuxerFactory | undefined;
      const settings = {
        ...(await certificate),
        ...hybridOnly,
        maxVersion: "TLSv1.3",
        // Certificates are self-signed, and `verifyPeerCertificate` checks the peer's.
        rejectUnauthorized: false,
        highWaterMark: writeAheadBytes,
        ALPNProtocols: [...muxers.keys(), noMuxer],
      } as const;
      const tcp = socketOf(connection);
      // Not the library's encrypter, which would accept a classical key exchange.
      const socket = tcp ?? toNodeDuplex(connection);
      // The socket's timer no longer sees incoming data. Pings monitor the connection instead.
      tcp?.setTimeout(0);
      const secured = isServer
        ? new TLSSocket(socket, {
            ...settings,
            isServer,
            requestCert: true,
            ALPNCallback({ protocols }) {
              const chosen = protocols.find((protocol) => muxers.has(protocol)) ?? noMuxer;
              muxer = muxers.get(chosen);
              return chosen;
            },
          })
        : connect({ ...settings, socket });
      coalesceWrites(secured);
      // TLS owns the TCP handle now, and closing it from below crashes the process. So every close goes through TLS.
      Object.assign(socket, {
        resetAndDestroy: () => void secured.destroy(),
        destroySoon: () => void secured.destroySoon(),
      });

      return await new Promise((resolve, reject) => {
        const fail = (error: Error) => {
          secured.destroy();
          connection.abort(error);
          reject(error);
        };
        const aborted = () => fail(new Error("the handshake took too long"));
        options?.signal?.addEventListener("abort", aborted);
        secured.once("error", fail);
        // Later errors of an abandoned connection need no handling.
        secured.on("error", () => {});
        secured.once("close", () => reject(new Error("closed during the handshake")));
        secured.once("secure", () => {
          verifyPeerCertificate(secured.getPeerCertificate().raw, options?.remotePeer).then((remotePeer) => {
            options?.signal?.removeEventListener("abort", aborted);
            secured.off("error", fail);
            if (!isServer && secured.alpnProtocol) muxer = muxers.get(secured.alpnProtocol);
            resolve({
              remotePeer,
              connection: skipUnobservedEvents(toMessageStream(connection, secured)),
              ...(muxer && { streamMuxer: muxer }),
            });
          }, fail);
        });
      });
    }

    return {
      protocol: tls()(components).protocol,
      secureInbound: (connection, options) => secure(connection, true, options),
      async secureOutbound(connection, options) {
        if (options?.remotePeer) onHandshake(options.remotePeer.toString());
        return await secure(connection, false, options);
      },
    };
  };
}

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

/**
 * Begins to create the certificate of a process, which binds an ephemeral TLS key to the peer key. One serves all
 * peers, and it is valid at any date. Peers whose date is behind refuse the library's own, which begins an hour before.
 */
export function createCertificate(privateKey: TLSComponents["privateKey"]) {
  const certificate = generateCertificate(privateKey);
  // Each handshake that awaits it gets the error.
  certificate.catch(() => {});
  return certificate;
}

async function generateCertificate(privateKey: TLSComponents["privateKey"]) {
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const signature = await privateKey.sign(encodeSignatureData(await crypto.subtle.exportKey("spki", keys.publicKey)));
  const binding = octetStrings(publicKeyToProtobuf(privateKey.publicKey), signature);
  const certificate = await X509CertificateGenerator.createSelfSigned(
    {
      serialNumber: "01",
      notBefore: new Date("2000-01-01"),
      notAfter: new Date("9999-12-31T23:59:59Z"),
      keys,
      signingAlgorithm: algorithm,
      extensions: [new Extension("1.3.6.1.4.1.53594.1.1", true, binding)],
    },
    crypto,
  );
  const key = PemConverter.encode(await crypto.subtle.exportKey("pkcs8", keys.privateKey), "PRIVATE KEY");
  return { cert: certificate.toString("pem"), key };
}

/** Encodes a sequence of octet strings in DER, with less than 128 bytes in all. */
function octetStrings(...strings: readonly Uint8Array[]) {
  const encoded = Buffer.concat(strings.flatMap((bytes) => [Buffer.of(0x04, bytes.length), bytes]));
  return Buffer.concat([Buffer.of(0x30, encoded.length), encoded]);
}

/** Returns the TCP socket under a connection, if none of the TLS data was read from it yet. */
function socketOf(connection: MessageStream): Socket | undefined {
  if (!("socket" in connection) || connection.readBufferLength > 0) return undefined;
  return connection.socket instanceof Socket ? connection.socket : undefined;
}

/** Joins all writes in one turn of the event loop, so that a frame's header is no TLS record of its own. */
function coalesceWrites(socket: TLSSocket): void {
  let joining = false;
  const write = (bytes: Uint8Array): boolean => {
    if (!joining) {
      joining = true;
      socket.cork();
      process.nextTick(() => {
        joining = false;
        socket.uncork();
      });
    }
    return TLSSocket.prototype.write.call(socket, bytes);
  };
  Object.assign(socket, { write });
}
