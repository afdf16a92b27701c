import { entryOf } from '../../../kube/api/json.ts'
import { keyOf, type KubeObject } from '../../../kube/api/objects/resource.ts'
import type { DisplayStatus } from '../cluster/model/status.ts'
import type { ColorTone } from '../kit/tone.ts'

/** What the metadata of one of Helm's Secrets says. */
export interface HelmSecretRevision {
  readonly namespace: string
  /** The release's name. */
  readonly name: string
  readonly number: number
  readonly status: DisplayStatus
  readonly secret: KubeObject['metadata']
}

const TONES: Readonly<Record<string, ColorTone>> = {
  deployed: 'good',
  failed: 'bad',
  superseded: 'muted',
  uninstalled: 'muted',
}

/** The revisions of each release, the newest first, by the release's key. */
export function releasesOf(
  secrets: readonly KubeObject[],
): ReadonlyMap<string, readonly HelmSecretRevision[]> {
  const revisions = secrets.flatMap(({ metadata: secret }): HelmSecretRevision[] => {
    const { name, version = '', status: text = 'unknown' } = secret.labels ?? {}
    if (!name || !/^\d+$/.test(version)) return []
    const status = { text, tone: entryOf(TONES, text) ?? 'warn' }
    return [{ namespace: secret.namespace ?? '', name, number: Number(version), status, secret }]
  })
  const releases = [...Map.groupBy(revisions, keyOf)]
  return new Map(releases.map(([key, own]) => [key, own.toSorted((a, b) => b.number - a.number)]))
}
