import type { Ingress } from '../../../api/generated/networking.ts'
import { warning, type KubeEventDraft } from '../../../client/event-recorder.ts'
import { quoted } from '../../gateway-api/unsupported.ts'
import { keysWith } from './annotation-effects.ts'

/** Other controllers read such a path as a glob or a regular expression. */
const PATTERN = /[*(|$]/
/** The message of an Event has room for about this many. */
const NAMES_PER_EVENT = 8

/** Warns of what an Ingress asks of other controllers, as those of Helm charts often do. */
export function foreignFeaturesOf(about: Ingress, hasPatterns: boolean): readonly KubeEventDraft[] {
  const pattern = about.spec.rules
    ?.flatMap(({ http }) => http?.paths ?? [])
    .find(({ path = '', pathType }) => pathType === 'ImplementationSpecific' && PATTERN.test(path))
  const events = idleAnnotationEvents(about.metadata.annotations ?? {}, 'of other controllers')
  if (pattern?.path !== undefined && !hasPatterns) {
    const message = `${quoted(pattern.path)} is matched as a literal prefix, not as a pattern`
    events.push(warning('LiteralPath', message))
  }
  return events
}

/** Names the annotations that have no effect. `whose` follows the word "annotations". */
export function idleAnnotationEvents(
  annotations: Readonly<Record<string, string>>,
  whose: string,
): KubeEventDraft[] {
  const ignored = `these annotations ${whose} have no effect`
  const unknown =
    `these annotations ${whose} are unknown and have no effect, ` +
    'even if they are meant to restrict access'
  return [
    ...naming('IgnoredAnnotations', ignored, keysWith('harmless', annotations)),
    ...naming('UnknownAnnotations', unknown, keysWith('unknown', annotations)),
  ]
}

function naming(reason: string, start: string, keys: readonly string[]): readonly KubeEventDraft[] {
  const events: KubeEventDraft[] = []
  for (let at = 0; at < keys.length; at += NAMES_PER_EVENT) {
    events.push(warning(reason, `${start}: ${keys.slice(at, at + NAMES_PER_EVENT).join(', ')}`))
  }
  return events
}
