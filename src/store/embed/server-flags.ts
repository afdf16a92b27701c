import { resolve } from 'node:path'
import { withDefaults } from '../settings/defaults.ts'
import type { GivenSettingTexts } from '../../base/settings/setting.ts'
import { EmbedError } from './error.ts'
import { REFUSED_FLAGS, type EmbedFlags, type EmbedOptions } from './options.ts'

const DEFAULT_NAME = 'default'

/**
 * The endpoint of the program's own client. Nothing listens there. A member without a client port
 * advertises it too: a cluster takes a member without any client URL for one that has never run,
 * and would let it vote again after it has lost its data.
 */
export function ownEndpointOf({ name = DEFAULT_NAME }: EmbedOptions): string {
  return `unix:embedded-${encodeURIComponent(name)}`
}

/** The flags with which `keelson server` would run this member. Throws EmbedError `badOption`. */
export function serverFlagsOf(options: EmbedOptions): GivenSettingTexts {
  const { name = DEFAULT_NAME, flags = {} } = options
  for (const [flag, reason] of Object.entries(REFUSED_FLAGS)) {
    if (flag in flags) throw new EmbedError('badOption', `flags cannot have ${flag}: ${reason}`)
  }
  return withDefaults('embed', {
    ...textsOf(peerFlags(name, options)),
    ...textsOf(clientFlags(options)),
    ...textsOf(flags),
    name: [name],
    // The program may change its working directory later.
    'data-dir': [resolve(options.dataDir)],
  })
}

function peerFlags(name: string, options: EmbedOptions): EmbedFlags {
  const { cluster, join, peerTls } = options
  if (cluster !== undefined && !Object.hasOwn(cluster, name)) {
    const names = Object.keys(cluster).join(', ')
    throw new EmbedError('badOption', `name is ${name}, but must be one of cluster: ${names}`)
  }
  if (join === true && cluster === undefined) {
    throw new EmbedError('badOption', 'join needs cluster, with this member and the running ones')
  }
  const peerUrl = options.peerUrl ?? cluster?.[name]
  if (peerTls !== undefined) refusePlainUrls('peerTls', [peerUrl, ...Object.values(cluster ?? {})])
  if (peerTls !== undefined && !(peerTls.caFile ?? options.flags?.['peer-trusted-ca-file'])) {
    const text = 'peerTls needs caFile: without it, any host could pose as a member'
    throw new EmbedError('badOption', text)
  }
  return {
    'listen-peer-urls': peerUrl ?? '',
    'initial-advertise-peer-urls': peerUrl,
    'initial-cluster': cluster && Object.entries(cluster).map((member) => member.join('=')),
    'initial-cluster-state': join === true ? 'existing' : undefined,
    'peer-cert-file': absolute(peerTls?.certFile),
    'peer-key-file': absolute(peerTls?.keyFile),
    'peer-trusted-ca-file': absolute(peerTls?.caFile),
    'peer-client-cert-auth': peerTls?.caFile !== undefined,
  }
}

function clientFlags(options: EmbedOptions): EmbedFlags {
  const { clientUrl, clientTls } = options
  if (clientTls !== undefined) refusePlainUrls('clientTls', [clientUrl])
  return {
    'listen-client-urls': clientUrl ?? '',
    'advertise-client-urls': clientUrl ?? ownEndpointOf(options),
    'cert-file': absolute(clientTls?.certFile),
    'key-file': absolute(clientTls?.keyFile),
    'trusted-ca-file': absolute(clientTls?.caFile),
    'client-cert-auth': clientTls?.caFile !== undefined,
  }
}

/** `keelson server` would serve such a URL without TLS, as etcd does. */
function refusePlainUrls(option: string, urls: readonly (string | undefined)[]): void {
  const plain = urls.find((url) => url !== undefined && !/^(https|unixs):/.test(url))
  if (plain === undefined) return
  throw new EmbedError('badOption', `${option} has no effect on ${plain}: use an https URL`)
}

function absolute(path: string | undefined): string | undefined {
  return path && resolve(path)
}

/** A list becomes one text with commas. */
function textsOf(flags: EmbedFlags): GivenSettingTexts {
  const set = Object.entries(flags).filter(([, value]) => value !== undefined)
  return Object.fromEntries(set.map(([name, value]) => [name, [String(value)]]))
}
