import { readFileSync } from 'node:fs'
import type { TLSSocket } from 'node:tls'
import { timeOfSerial } from '../../base/index.ts'
import { commonNameIn } from './common-name.ts'
import { OpenTlsConnections } from './open-tls-connections.ts'
import type { RpcServerTls } from './options.ts'
import { followFiles, FileBackedValue } from './file-backed-value.ts'

/** Older releases have backdated a member's certificate by an hour. */
const BACKDATE_MS = 3_600_000

/** Enforces {@link RpcServerTls.revokedNamesFile}, for new connections and for open ones. */
export class NameRevocationEnforcer {
  readonly close: () => void
  readonly #times: FileBackedValue<ReadonlyMap<string, number>>
  readonly #clients: OpenTlsConnections

  /** Throws if the file cannot be read. `onChange` is as for {@link FileBackedValue}. */
  constructor(file: string, { clientCaFile }: RpcServerTls, onChange: (failure?: unknown) => void) {
    const readCa = (): string => (clientCaFile ? readFileSync(clientCaFile, 'utf8') : '')
    this.#times = new FileBackedValue([file], ([bytes]) => timesIn(file, String(bytes)), onChange)
    this.#clients = new OpenTlsConnections(readCa())
    this.close = followFiles([file, ...(clientCaFile ? [clientCaFile] : [])], () => {
      try {
        for (const socket of this.#clients.sockets) if (this.#isRevoked(socket)) socket.destroy()
        this.#clients.setCa(readCa())
      } catch (error) {
        onChange(error)
      }
    })
  }

  /** Whether the client may go on. If so, its connection is closed when that changes. */
  admit(socket: TLSSocket): boolean {
    return !this.#isRevoked(socket) && this.#clients.add(socket)
  }

  #isRevoked(socket: TLSSocket): boolean {
    if (!socket.authorized || socket.destroyed) return false
    const certificate = socket.getPeerCertificate()
    const { serialNumber, valid_from: from } = certificate
    const until = this.#times.get().get(commonNameIn(certificate) ?? '') ?? -Infinity
    return (timeOfSerial(serialNumber) ?? Date.parse(from) + BACKDATE_MS) <= until
  }
}

function timesIn(file: string, text: string): ReadonlyMap<string, number> {
  const entries = Object.entries(JSON.parse(text) as Record<string, string>)
  const unfit = entries.find(([, time]) => Number.isNaN(Date.parse(time)))
  if (unfit !== undefined) throw new Error(`${file}: ${unfit[0]} has no time in RFC 3339`)
  return new Map(entries.map(([name, time]) => [name, Date.parse(time)]))
}
