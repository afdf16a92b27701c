import { refuseAuthFlags } from './auth-flags.ts'
import { refuseEngine } from '../server/client-engine.ts'
import type { FlagName, ServerFlags } from './server-flags.ts'
import { LOG_LEVELS, refuseLogFlags } from '../server/server-log.ts'
import { refuseTlsFlags } from '../server/server-tls.ts'
import { refuseUpkeepFlags } from './upkeep-flags.ts'

/** The allowed values of each enumerated flag. */
const CHOICES: { readonly [Name in FlagName<'text'>]?: readonly string[] } = {
  'log-level': LOG_LEVELS,
  'initial-cluster-state': ['new', 'existing'],
  'read-mode': ['safe', 'lease'],
  'rpc-engine': ['http2', 'grpc-js'],
  'log-format': ['json', 'console'],
  logger: ['zap'],
  metrics: ['basic', 'extensive'],
  'auto-compaction-mode': ['periodic', 'revision'],
}

/** The first invalid value or combination of flags, or undefined if there is none. */
export function refuseFlags(flags: ServerFlags): string | undefined {
  const heartbeat = flags.number('heartbeat-interval')
  const election = flags.number('election-timeout')
  for (const [name, words] of Object.entries(CHOICES)) {
    if (words.includes(flags.text(name as keyof typeof CHOICES))) continue
    return `--${name} must be ${words.join(' or ')}`
  }
  if (flags.given('listen-client-urls') && !flags.given('advertise-client-urls')) {
    return '--advertise-client-urls is required when --listen-client-urls is set explicitly'
  }
  if (flags.number('max-concurrent-streams') < 1) {
    return '--max-concurrent-streams must be at least 1'
  }
  if (heartbeat < 1) return '--heartbeat-interval must be at least 1 ms'
  if (election < 5 * heartbeat) {
    return '--election-timeout must be at least 5 times --heartbeat-interval'
  }
  if (election > 50_000) return '--election-timeout must be at most 50000 ms'
  return (
    refuseDiscovery(flags) ??
    refuseEngine(flags) ??
    refuseTlsFlags(flags) ??
    refuseConsoleUrls(flags) ??
    refuseLogFlags(flags) ??
    refuseAuthFlags(flags) ??
    refuseUpkeepFlags(flags)
  )
}

function refuseConsoleUrls(flags: ServerFlags): string | undefined {
  const hasCertificate = flags.text('cert-file') !== '' || flags.bool('auto-tls')
  for (const url of flags.list('listen-console-urls')) {
    if (/^http:\/\/(localhost|127(\.\d+){3}|\[::1\]):/.test(url)) continue
    if (!url.startsWith('https:')) {
      return `--listen-console-urls must be https, or http on a loopback address: ${url}`
    }
    if (!hasCertificate) return `--cert-file and --key-file are required to listen on ${url}`
  }
  return undefined
}

function refuseDiscovery(flags: ServerFlags): string | undefined {
  const hasToken = flags.text('discovery-token') !== ''
  if (hasToken !== flags.list('discovery-endpoints').length > 0) {
    return '--discovery-token and --discovery-endpoints must be given together'
  }
  const ways = [hasToken, flags.text('discovery-srv') !== '', flags.text('initial-cluster') !== '']
  if (ways.filter(Boolean).length < 2) return undefined
  return 'give only one of --initial-cluster, --discovery-srv and --discovery-token'
}
