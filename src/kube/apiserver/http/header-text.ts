/** Any text as a header can have it. Node takes the bytes of a header one a character. */
export function headerText(text: string): string {
  return Buffer.from(text.replaceAll(/\p{Cc}/gu, ' ')).toString('latin1')
}
