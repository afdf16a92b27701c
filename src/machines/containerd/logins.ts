// The credentials of `--registry-auth`. containerd holds them, since it alone knows which mirror it
// asks, and pulls the sandbox image by itself. No error here may quote the file.
import { readFileSync } from 'node:fs'
import { errorText, UsageError } from '../../base/index.ts'
import { entriesIn, serverOf } from '../../kube/node/cri/pull-secrets.ts'

/** containerd's `auth` tables, by the host that it connects to. */
export type ContainerdRegistryLogins = ReadonlyMap<string, ContainerdRegistryLogin>

/** `auth` is `user:password` in base64. */
type ContainerdRegistryLogin = { readonly auth: string } | { readonly identitytoken: string }

const HOST = /^([\w.-]+|\[[\da-f:]+\])(:\d+)?$/i
/** A login to Docker Hub through a browser leaves these beside the entry for pulls. */
const HUB_SESSION = /^https:\/\/index\.docker\.io\/v1\/(access|refresh)-token$/

/** Reads a `config.json` of Docker, or throws a usage error. An empty path names no file. */
export function readLogins(file = ''): ContainerdRegistryLogins {
  if (file === '') return new Map()
  try {
    return loginsIn(readFileSync(file, 'utf8'))
  } catch (error) {
    throw new UsageError(`--registry-auth: cannot use ${file}: ${errorText(error)}`)
  }
}

function loginsIn(text: string): ContainerdRegistryLogins {
  const auths = fieldOf(parseJson(text), 'auths')
  const isMap = typeof auths === 'object' && auths !== null && !Array.isArray(auths)
  const entries = Object.entries(isMap ? auths : {}).filter(([key]) => !HUB_SESSION.test(key))
  if (entries.length === 0) throw new Error('it has no registry under "auths"')
  return new Map(entries.map(([key, fields], at) => loginOf(key, fields, at)))
}

function loginOf(
  key: string,
  fields: unknown,
  at: number,
): readonly [string, ContainerdRegistryLogin] {
  const [host = '', { username = '', password = '' } = {}] = entriesIn({ [key]: fields })[0] ?? []
  // Such a key may be a URL with a password, so it is named by its position.
  if (!HOST.test(host)) {
    throw new Error(`key ${at + 1} of "auths" is not HOST or HOST:PORT, without a path or a *`)
  }
  const identitytoken = fieldOf(fields, 'identitytoken')
  if (typeof identitytoken === 'string' && /^[ -~]+$/.test(identitytoken)) {
    return [serverOf(host), { identitytoken }]
  }
  if (username === '' || password === '') {
    throw new Error(`${host} has no user and password; credential helpers are not supported`)
  }
  return [serverOf(host), { auth: Buffer.from(`${username}:${password}`).toString('base64') }]
}

/** The parser's own error would quote the text. */
function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw new Error('it is not JSON')
  }
}

function fieldOf(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined
}
