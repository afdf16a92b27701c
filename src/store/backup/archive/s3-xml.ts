const ENTITIES: Readonly<Record<string, string>> = {
  amp: '&',
  apos: "'",
  gt: '>',
  lt: '<',
  quot: '"',
}

/** The content of each element with this name. S3 nests no element in one of the same name. */
export function elements(xml: string, name: string): readonly string[] {
  const pattern = new RegExp(`<${name}(?:\\s[^>]*)?>(.*?)</${name}>`, 'gs')
  return [...xml.matchAll(pattern)].map(([, content = '']) => content)
}

/** The text of the first element with this name; empty if there is none. */
export function textOf(xml: string, name: string): string {
  const [content = ''] = elements(xml, name)
  return content.replaceAll(/&(?:#(\d{1,5}|x[\da-f]{1,5})|(\w+));/gi, (all, code, word) => {
    if (code !== undefined) return String.fromCodePoint(Number(`0${code as string}`))
    return ENTITIES[word as string] ?? all
  })
}
