/**
 * Verifies the XML signature in a header (W3C XML Signature 1.1). The registered form, not the document, selects the
 * algorithms and what is digested, and keys in the document are ignored. Importing this module compiles libxml2.
 */
import { hash, verify, type X509Certificate } from "node:crypto";
import { ParseOption, XmlC14NMode, XmlDocument, XmlError, type XmlNode } from "libxml2-wasm";
import type { Finding, ReasonCode } from "../reason-codes.ts";
import { MAX_SIGNED_BYTES, type SignatureForm } from "./forms.ts";

const NS = { ds: "http://www.w3.org/2000/09/xmldsig#", ec: "http://www.w3.org/2001/10/xml-exc-c14n#" };
const ENVELOPED = `${NS.ds}enveloped-signature`;
const SHA256 = "http://www.w3.org/2001/04/xmlenc#sha256";
const METHODS = {
  rsa: "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256",
  ec: "http://www.w3.org/2001/04/xmldsig-more#ecdsa-sha256",
};
const CANONICALIZATIONS = {
  exclusive: { uri: NS.ec, mode: XmlC14NMode.XML_C14N_EXCLUSIVE_1_0 },
  inclusive: { uri: "http://www.w3.org/TR/2001/REC-xml-c14n-20010315", mode: XmlC14NMode.XML_C14N_1_0 },
  "1.1": { uri: "http://www.w3.org/2006/12/xml-c14n11", mode: XmlC14NMode.XML_C14N_1_1 },
};
/** Canonicalization takes time quadratic in an element's attributes and namespaces, for each element. */
const MAX_PER_ELEMENT = 16;
const MAX_NODES = 10_000;
const MAX_DEPTH = 24;
const TOO_COMPLEX = `count(/descendant::node()) > ${MAX_NODES} or (${"/*".repeat(MAX_DEPTH + 1)})
  or /descendant::*[count(@*) > ${MAX_PER_ELEMENT} or count(namespace::*) > ${MAX_PER_ELEMENT}]`;

const fault = (code: ReasonCode, message: string): Finding => ({ code, element: "AppHdr/Sgntr", message });
const WRONG_FORM = fault("DS0B", "the signature is not in the registered form");
const ALTERED = fault("DS0B", "the document was changed after it was signed");

/** Returns the canonical XML that was signed, or the fault. `bytes` have no DTD; `now` is in ms since the Unix epoch. */
export function verifySignedDocument(
  bytes: Uint8Array,
  form: SignatureForm,
  certificates: readonly X509Certificate[],
  now: number,
): Uint8Array | Finding {
  let document: XmlDocument | undefined;
  try {
    document = XmlDocument.fromBuffer(bytes, { option: ParseOption.XML_PARSE_NO_XXE | ParseOption.XML_PARSE_NONET });
    if (document.eval(TOO_COMPLEX))
      return fault("FF01", "the document has too many nodes, levels, attributes or namespaces");
    const headers = document.find("/descendant::*[local-name()='AppHdr']");
    const [signature, ...others] = headers[0]?.find("*[local-name()='Sgntr']/ds:Signature", NS) ?? [];
    if (signature === undefined) return fault("DS0A", "the header must be signed");
    const [signedInfo, ...more] = signature.find("ds:SignedInfo", NS);
    if (signedInfo === undefined || headers.length + others.length + more.length > 1) return WRONG_FORM;
    const signed = { document, form, header: headers[0]!, signature, signedInfo };
    return checkSigner(signed, certificates, now) ?? readSignedContent(signed);
  } catch (error) {
    if (error instanceof XmlError) return fault("DS0B", "the document has no canonical form within the size limit");
    throw error;
  } finally {
    document?.dispose();
  }
}

interface Signed {
  readonly document: XmlDocument;
  readonly form: SignatureForm;
  readonly header: XmlNode;
  readonly signature: XmlNode;
  readonly signedInfo: XmlNode;
}

/** Returns the texts of all matches, separated by spaces. */
const textAt = (node: XmlNode, path: string): string =>
  node
    .find(path, NS)
    .map(({ content }) => content)
    .join(" ");

const prefixesAt = (node: XmlNode, path: string): string[] =>
  textAt(node, `${path}/ec:InclusiveNamespaces/@PrefixList`).split(/\s+/, MAX_PER_ELEMENT).filter(Boolean);

function checkSigner(signed: Signed, certificates: readonly X509Certificate[], now: number): Finding | undefined {
  const { form, signature, signedInfo } = signed;
  if (textAt(signedInfo, "ds:CanonicalizationMethod/@Algorithm") !== CANONICALIZATIONS[form.canonicalization].uri)
    return WRONG_FORM;
  if (textAt(signedInfo, "ds:SignatureMethod/@Algorithm") !== METHODS[form.key]) return WRONG_FORM;
  const data = canonicalize(signed, signedInfo, prefixesAt(signedInfo, "ds:CanonicalizationMethod"));
  const value = Buffer.from(textAt(signature, "ds:SignatureValue"), "base64");
  const signers = certificates.filter(({ publicKey: key }) => {
    try {
      return verify("sha256", data, { key, dsaEncoding: "ieee-p1363" }, value);
    } catch {
      // An ECDSA signature of another curve's length.
      return false;
    }
  });
  if (signers.length === 0) return fault("DS0B", "the signature is not by a registered certificate");
  if (signers.some((one) => one.validFromDate.getTime() <= now && now <= one.validToDate.getTime())) return undefined;
  return fault("DS0D", "the signer's certificate has expired, or is not valid yet");
}

interface Reference {
  readonly digest: Buffer;
  readonly prefixes: string[];
}

/** Reads the one reference that matches an XPath predicate; undefined unless it has the form's algorithms. */
function readReference({ form, signedInfo }: Signed, predicate: string, isEnveloped: boolean): Reference | undefined {
  const [reference, ...others] = signedInfo.find(`ds:Reference[${predicate}]`, NS);
  if (reference === undefined || others.length > 0 || textAt(reference, "ds:DigestMethod/@Algorithm") !== SHA256)
    return undefined;
  const given = textAt(reference, "ds:Transforms/ds:Transform/@Algorithm");
  // Inclusive canonicalization is the default.
  const transforms = given === ENVELOPED ? `${given} ${CANONICALIZATIONS.inclusive.uri}` : given;
  if (transforms !== `${isEnveloped ? `${ENVELOPED} ` : ""}${CANONICALIZATIONS[form.canonicalization].uri}`)
    return undefined;
  return {
    digest: Buffer.from(textAt(reference, "ds:DigestValue"), "base64"),
    prefixes: prefixesAt(reference, "ds:Transforms/ds:Transform"),
  };
}

function readSignedContent(signed: Signed): Uint8Array | Finding {
  const { form, header, signature, signedInfo } = signed;
  const contentOf = (node: XmlNode | undefined, { digest, prefixes }: Reference) => {
    const content = canonicalize(signed, node, prefixes);
    return hash("sha256", content, "buffer").equals(digest) ? content : undefined;
  };
  const count = signedInfo.find("ds:Reference", NS).length;
  const enveloped = readReference(signed, "@URI=''", true);
  if (enveloped === undefined || count !== (form.references === "whole" ? 1 : 3)) return WRONG_FORM;
  if (form.references === "whole") {
    signature.remove();
    return contentOf(undefined, enveloped) ?? ALTERED;
  }
  const [toKeyInfo, toBody] = ["starts-with(@URI, '#')", "not(@URI)"].map((uri) => readReference(signed, uri, false));
  const keyInfo = signature.get("ds:KeyInfo", NS);
  const body = header.get("following-sibling::*[local-name()='Document']");
  if (!toKeyInfo || !toBody || !keyInfo || !body) return WRONG_FORM;
  if (contentOf(keyInfo, toKeyInfo) === undefined) return ALTERED;
  signature.remove();
  const head = contentOf(header, enveloped);
  const rest = contentOf(body, toBody);
  return head && rest ? Buffer.concat([Buffer.from("<Envelope>"), head, rest, Buffer.from("</Envelope>")]) : ALTERED;
}

/** Returns an element, or the whole document, in canonical form without comments. Throws `XmlError`. */
function canonicalize({ document, form }: Signed, node: XmlNode | undefined, prefixes: string[]): Buffer {
  const chunks: Buffer[] = [];
  let size = 0;
  const write = (chunk: Uint8Array): number => {
    size += chunk.length;
    // The exclusive form repeats a namespace on each element that uses it.
    if (size > 2 * MAX_SIGNED_BYTES) return -1;
    chunks.push(Buffer.from(chunk));
    return chunk.length;
  };
  document.canonicalize(
    { write, close: () => true },
    {
      mode: CANONICALIZATIONS[form.canonicalization].mode,
      ...(prefixes.length > 0 && { inclusiveNamespacePrefixes: prefixes }),
      ...(node && { nodeSet: new Set([node]) }),
    },
  );
  if (size > 2 * MAX_SIGNED_BYTES) throw new XmlError("the canonical form is too long");
  return Buffer.concat(chunks);
}
