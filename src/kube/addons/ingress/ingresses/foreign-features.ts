import type { Ingress } from '../../../api/generated/networking.ts'
import { warning, type EventDraft } from '../../../client/events.ts'
import { quoted } from '../../gateway-api/unsupported.ts'
import { isCarriedOut } from './annotation-reader.ts'
import { isForeignAnnotation, isGuardAnnotation } from './missing-guards.ts'

/** Other controllers read such a path as a glob or a regular expression. */
const PATTERN = /[*(|$]/
/** The message of an Event has room for about this many. */
const NAMES_PER_EVENT = 8

/** Warns of what an Ingress asks of other controllers, as those of Helm charts often do. */
export function foreignFeaturesOf(about: Ingress, hasPatterns: boolean): readonly EventDraft[] {
  const names = Object.entries(about.metadata.annotations ?? {})
    .filter(([name]) => isForeignAnnotation(name) && !isCarriedOut(name))
    .filter(([name, value]) => !isGuardAnnotation(name, value))
    .map(([name]) => name)
    .toSorted()
  const pattern = about.spec.rules
    ?.flatMap(({ http }) => http?.paths ?? [])
    .find(({ path = '', pathType }) => pathType === 'ImplementationSpecific' && PATTERN.test(path))
  const events: EventDraft[] = []
  for (let at = 0; at < names.length; at += NAMES_PER_EVENT) {
    const shown = names.slice(at, at + NAMES_PER_EVENT).join(', ')
    const message = `these annotations of other controllers have no effect: ${shown}`
    events.push({ ...warning('IgnoredAnnotations', message), about })
  }
  if (pattern?.path !== undefined && !hasPatterns) {
    const message = `${quoted(pattern.path)} is matched as a literal prefix, not as a pattern`
    events.push({ ...warning('LiteralPath', message), about })
  }
  return events
}
