/** Feeds a reader from saxes, which reads any XML and is the only judge of what is not well-formed. */
import { SaxesParser } from "saxes";
import { declaredPrefix, NO_ATTRIBUTES } from "../../xml-tag.ts";
import type { Reader } from "../message-from-xml-events.ts";

/** Longest namespace in UTF-16 units: the parser compares each attribute with its namespace in full. */
const MAX_NAMESPACE = 1024;
/** Thrown through the parser once the document is refused: it would otherwise read on to the end of its slice. */
const STOP = new Error("the document is refused");

export class GeneralTokenizer {
  private readonly reader: Reader;
  private readonly sax = new SaxesParser({ xmlns: true, position: false });
  /** True when the current tag has attributes. */
  private hasAttributes = false;

  /** `context` is XML that leads saxes to the place where the reader stands. The reader does not see it. */
  constructor(reader: Reader, context = "") {
    this.reader = reader;
    const { sax } = this;
    if (context !== "") sax.write(context);
    // At most six handlers: a seventh would push the parser's object into V8's slow dictionary mode. Errors are thrown.
    sax.on("doctype", () => this.refuse("a document type declaration is not allowed"));
    sax.on("attribute", (attribute) => {
      this.hasAttributes = true;
      if (attribute.value.length <= MAX_NAMESPACE || declaredPrefix(attribute) === undefined) return;
      this.refuse(`a namespace is longer than ${MAX_NAMESPACE} characters`);
      throw STOP;
    });
    sax.on("opentag", (tag) => {
      if (!reader.open) throw STOP;
      reader.openTag(tag, this.hasAttributes ? Object.values(tag.attributes) : NO_ATTRIBUTES);
      this.hasAttributes = false;
    });
    sax.on("closetag", () => {
      if (!reader.open) throw STOP;
      reader.closeTag();
    });
    sax.on("text", (text) => reader.addText(text));
    sax.on("cdata", (text) => reader.addText(text));
  }

  /** `encoding` is that of the bytes, which a declaration must agree with. */
  write(text: string, encoding: string | undefined): void {
    this.advance(text);
    const { version = "1.0", encoding: declared } = this.sax.xmlDecl;
    if (version !== "1.0") this.refuse("only XML 1.0 is understood");
    if (declared !== undefined && !isEncoding(declared.toLowerCase(), encoding))
      this.refuse("the declared encoding is not the one of the bytes; UTF-8 and UTF-16 are understood");
  }

  end(): void {
    this.advance(null);
  }

  private advance(text: string | null): void {
    try {
      this.sax.write(text);
    } catch (error) {
      if (error === STOP) return;
      // The parser throws plain `Error`s; any other class is a bug.
      if (!(error instanceof Error) || error.constructor !== Error) throw error;
      this.refuse(`the XML is not well-formed: ${describe(error.message)}`);
    }
  }

  private refuse(message: string): void {
    this.reader.refuse("FF01", "", message);
  }
}

const isEncoding = (declared: string, actual: string | undefined): boolean =>
  declared === actual || declared === (actual === "utf-8" ? "us-ascii" : "utf-16");

/** Shortens a parser's message to its beginning without quotes, because the rest quotes the document. */
function describe(message: string): string {
  return message
    .replace(/^\d+:\d+: /, "")
    .split(/[:"'`]/, 1)[0]!
    .slice(0, 60)
    .trim();
}
