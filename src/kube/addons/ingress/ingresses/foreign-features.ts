import type { Ingress } from '../../../api/generated/networking.ts'
import { warning, type Notice } from '../../../client/events.ts'
import { quoted } from '../../gateway-api/unsupported.ts'

/** The annotations of ingress-nginx, Traefik, AWS and others. Some demand a password. */
const FOREIGN_ANNOTATION =
  /^(([\w-]+\.)?ingress\.kubernetes\.io|nginx\.org|haproxy\.org|konghq\.com)\//
/** Other controllers read such a path as a glob or a regular expression. */
const PATTERN = /[*(|$]/
const NAMES_SHOWN = 5

/** Warns of what an Ingress asks of other controllers, as those of Helm charts often do. */
export function foreignFeaturesOf(about: Ingress): readonly Notice[] {
  const names = Object.keys(about.metadata.annotations ?? {})
    .filter((name) => FOREIGN_ANNOTATION.test(name))
    .toSorted()
  const shown = [...names.slice(0, NAMES_SHOWN), ...(names.length > NAMES_SHOWN ? ['...'] : [])]
  const pattern = about.spec.rules
    ?.flatMap(({ http }) => http?.paths ?? [])
    .find(({ path = '', pathType }) => pathType === 'ImplementationSpecific' && PATTERN.test(path))
  const notices: Notice[] = []
  if (names.length > 0) {
    const message = `annotations of other controllers have no effect: ${shown.join(', ')}`
    notices.push({ ...warning('IgnoredAnnotations', message), about })
  }
  if (pattern?.path !== undefined) {
    const message = `${quoted(pattern.path)} is matched as a literal prefix, not as a pattern`
    notices.push({ ...warning('LiteralPath', message), about })
  }
  return notices
}
