// The PEM text of ClusterTrustBundles and of certificate chains.

/** One block of a PEM text. */
export interface PemBlock {
  readonly type: string
  readonly hasHeaders: boolean
  /** Its content in base64, on one line. */
  readonly base64: string
}

/** The blocks of a text. Like Go, this skips what lies between them, and blocks that are broken. */
export function pemBlocksOf(text: string): readonly PemBlock[] {
  const blocks: PemBlock[] = []
  let type: string | undefined
  let lines: string[] = []
  for (const line of text.split('\n').map((one) => one.trimEnd())) {
    const begun = /^-----BEGIN (.*)-----$/.exec(line)?.[1]
    if (begun !== undefined) {
      type = begun
      lines = []
    } else if (type !== undefined && line === `-----END ${type}-----`) {
      const content = lines.filter((one) => !one.includes(':'))
      const given = content.join('').replace(/[ \t]/g, '')
      const base64 = Buffer.from(given, 'base64').toString('base64')
      if (base64 === given) blocks.push({ type, hasHeaders: content.length < lines.length, base64 })
      type = undefined
    } else lines.push(line)
  }
  return blocks
}

/** The certificates of several bundles, each once, and in an order that theirs does not affect. */
export function mergedAnchors(texts: readonly string[]): string {
  const anchors = new Set(texts.flatMap(pemBlocksOf).map(({ base64 }) => base64))
  return certificatesText([...anchors].toSorted())
}

/** The PEM text of certificates, each given as base64. */
export function certificatesText(certificates: readonly string[]): string {
  return certificates
    .map((base64) => base64.replace(/.{1,64}/g, '$&\n'))
    .map((lines) => `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`)
    .join('')
}
