import { createHash } from 'node:crypto'
import type { ProxyKeyPair } from './model.ts'
import { identifier, integer } from './words.ts'

/** A proxy's configuration and the files that it names, by file name. They fit one Secret. */
export type HaproxyConfigFiles = Readonly<Record<string, string>>

/** The file that HAProxy is started with. */
export const CONFIG_FILE = 'haproxy.cfg'

/** The default limit on the headers of a request or a response, which is Envoy's too. */
export const HEADER_KIB = 60
/** Room for the headers that a proxy adds, and for HAProxy's own records of all headers. */
const REWRITE_BYTES = 4096

const GLOBAL = [
  // The start script replaces this line in its copy of the file.
  'default-path config',
  // HAProxy reads a client certificate only after it has left that directory.
  'crt-base "$PROXY_FILES"',
  // One thread keeps the turns of weighted backends exact, and the process small.
  'nbthread 1',
  'fd-hard-limit 16384',
  'tune.ssl.cachesize 2000',
  'tune.http.maxhdr 1000',
  'ssl-default-bind-options ssl-min-ver TLSv1.2',
]

const DEFAULTS = [
  'mode http',
  'balance roundrobin',
  'timeout connect 1s',
  'timeout client 60s',
  'timeout server 60s',
  'timeout tunnel 1h',
  'timeout http-request 30s',
  'timeout http-keep-alive 60s',
  'retries 3',
  'option redispatch 1',
  // Closing an idle connection at a reload would race with the client's next request.
  'option idle-close-on-response',
]

/**
 * A server with `check` is left out from its first failed connection until it accepts one again.
 * Readiness probes watch the others, so `inter` is very long. A reload may still check them once.
 */
const SKIP_DEAD_SERVERS = [
  'default-server observe layer4 error-limit 1 on-error mark-down no-check-ssl',
  'default-server inter 20d fastinter 1s downinter 1s rise 1 fall 1',
  'timeout check 1s',
  'option allbackups',
]

/** The content of the file in which HAProxy finds a key pair. */
export function pemOf({ certificate, key }: ProxyKeyPair): string {
  return `${certificate.trim()}\n${key.trim()}\n`
}

/** Files are named by their content, so a name holds no text of a user. */
export function fileNameOf(text: string, extension: 'pem' | 'list' | 'lua'): string {
  return `${hashOf(text)}.${extension}`
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 24)
}

/** Collects the sections and files of one configuration. Lines must be made of escaped words. */
export class HaproxyConfigBuilder {
  readonly skipsDeadServers: boolean
  readonly #global = [...GLOBAL]
  readonly #sections: string[] = []
  readonly #files: Record<string, string> = {}
  readonly #headings = new Set<string>()
  /** For each wanted name, the given names by the text of their sections. */
  readonly #backends = new Map<string, Map<string, string>>()
  #reservedBytes = 0

  constructor({ skipsDeadServers }: Pick<HaproxyConfigBuilder, 'skipsDeadServers'>) {
    this.skipsDeadServers = skipsDeadServers
  }

  /** Adds a section with a heading such as `frontend web`. */
  section(heading: string, lines: readonly string[]): void {
    const isTcpFrontend = heading.startsWith('frontend ') && lines.includes('mode tcp')
    const withoutHttp = isTcpFrontend ? ['no option idle-close-on-response'] : []
    this.#sections.push(sectionText(heading, [...withoutHttp, ...lines]))
  }

  /** Adds a backend unless an equal one exists, and returns its name. */
  backend(wanted: string, lines: readonly string[]): string {
    const base = identifier(wanted)
    const variants = this.#backends.getOrInsertComputed(base, () => new Map<string, string>())
    const text = lines.join('\n')
    const known = variants.get(text)
    if (known !== undefined) return known
    const name = variants.size === 0 ? base : `${base}.${variants.size + 1}`
    variants.set(text, name)
    this.section(`backend ${name}`, lines)
    return name
  }

  /** Adds a file, and returns its name. */
  file(text: string, extension: 'pem' | 'list' | 'lua'): string {
    const name = fileNameOf(text, extension)
    this.#files[name] = text
    return name
  }

  /** Adds a section unless one with this heading was added in this way. */
  sectionOnce(heading: string, lines: readonly string[]): void {
    if (!this.#headings.has(heading)) this.section(heading, lines)
    this.#headings.add(heading)
  }

  /** Adds a frontend for a backend unless it exists, and returns its address. It expects PROXY. */
  innerFrontend(backend: string): string {
    // A backend's name may be too long for a socket.
    const socket = `abns@keelson-${hashOf(backend)}`
    this.sectionOnce(`frontend to-${backend}`, [
      `bind ${socket} accept-proxy`,
      `default_backend ${backend}`,
    ])
    return socket
  }

  /** Keeps at least this much more of each buffer free for headers that rules add. */
  reserve(bytes: number): void {
    this.#reservedBytes = Math.max(this.#reservedBytes, bytes)
  }

  /** Adds a list of users unless an equal one exists, and returns its name. */
  userList(lines: readonly string[]): string {
    const name = fileNameOf(lines.join('\n'), 'list')
    this.sectionOnce(`userlist ${name}`, lines)
    return name
  }

  /** Loads a script of Lua, once. */
  script(text: string): void {
    const line = `lua-load ${this.file(text, 'lua')}`
    if (!this.#global.includes(line)) this.#global.push(line)
  }

  /** Adds a variable of the process with a first value, and returns its name. */
  variable(expression: string): string {
    const name = `proc.v${this.#global.length - GLOBAL.length}`
    this.#global.push(`set-var ${name} ${expression}`)
    return name
  }

  files(headerKiB: number = HEADER_KIB): HaproxyConfigFiles {
    // All headers of a message must fit one buffer.
    const buffer = [
      `tune.bufsize ${integer(headerKiB * 1024 + REWRITE_BYTES + this.#reservedBytes)}`,
      `tune.maxrewrite ${integer(REWRITE_BYTES / 2 + this.#reservedBytes)}`,
    ]
    const head = [
      sectionText('global', [...buffer, ...this.#global]),
      sectionText('defaults', [...DEFAULTS, ...(this.skipsDeadServers ? SKIP_DEAD_SERVERS : [])]),
    ]
    return { [CONFIG_FILE]: [...head, ...this.#sections].join('\n'), ...this.#files }
  }
}

function sectionText(heading: string, lines: readonly string[]): string {
  return `${[heading, ...lines].join('\n  ')}\n`
}
