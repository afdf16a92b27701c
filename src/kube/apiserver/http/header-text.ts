/** Makes text safe as a header value. Node writes one byte per character, hence UTF-8 as latin1. */
export function headerText(text: string): string {
  return Buffer.from(text.replaceAll(/\p{Cc}/gu, ' ')).toString('latin1')
}
