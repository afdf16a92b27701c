import { Namespace } from '../../../kube/api/generated/core.ts'
import { isLiving, type KubeInvariantCheck } from './check.ts'
import type { KubeObjectHistory, ObjectTransition } from './kube-object-history.ts'

/** A namespace goes only when it is empty, and nothing is created in it once its deletion began. */
export function* judgeNamespace(
  { lifetime, before, now }: ObjectTransition,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const { kind, metadata } = lifetime.object
  if (kind === Namespace.kind && now === undefined) {
    const left = history.all().filter((one) => one.metadata.namespace === metadata.name)
    const text = `the namespace ${metadata.name} is gone before its contents`
    yield { rule: 'namespace', holds: left.length === 0, text, objects: left }
  }
  if (before !== undefined || metadata.namespace === undefined) return
  const home = history.named(Namespace, metadata.namespace).at(-1)
  if (home === undefined) return
  const text = `a ${kind} was created in a deleted namespace`
  yield { rule: 'namespace', holds: isLiving(home), text, objects: [lifetime.object, home.object] }
}
