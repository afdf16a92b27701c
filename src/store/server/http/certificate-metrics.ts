import type { Registry } from 'prom-client'
import { addScraped } from './scraped.ts'

/** When the certificate in the file of a flag is valid, in Unix milliseconds. */
export interface CertificateLife {
  readonly flag: string
  readonly from: number
  readonly until: number
}

export function addCertificates(read: () => readonly CertificateLife[], registry: Registry): void {
  const ends = [
    ['start', 'from', 'becomes valid'],
    ['expiry', 'until', 'expires'],
  ] as const
  for (const [name, field, what] of ends) {
    addScraped(registry, {
      name: `keelson_certificate_${name}_timestamp_seconds`,
      type: 'gauge',
      help: `Unix time at which the certificate in the file of a flag ${what}.`,
      labelNames: ['flag'],
      read: () => read().map((life) => [{ flag: life.flag }, life[field] / 1000]),
    })
  }
}
