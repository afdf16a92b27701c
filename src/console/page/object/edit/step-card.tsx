import type { VNode } from 'preact'
import { keyOf, type KubeObject } from '../../../../kube/api/objects/resource.ts'
import type { AppliedObject } from '../../../protocol/index.ts'
import { effectOf } from '../../../writes/index.ts'
import { Badge, Card, type ColorTone } from '../../kit/layout.tsx'
import { objectLink } from '../../kube/links.ts'
import { ObjectDiff } from '../object-diff.tsx'
import type { ApplyYamlStep } from './apply-steps.ts'
import { Problem, Warnings } from './notices.tsx'

/** One object of "Apply YAML": its diff, or why the server refuses it. */
export function StepCard({
  step,
  isRevealed,
}: {
  step: ApplyYamlStep
  isRevealed: boolean
}): VNode {
  const [tone, status] = statusOf(step)
  return (
    <Card title={titleOf(step)} actions={<Badge tone={tone}>{status}</Badge>}>
      {step.state === 'failed' && <Problem error={step.error} />}
      {step.state === 'waiting' && (
        <p class="muted">The server can check this only once the objects above it exist.</p>
      )}
      {step.state === 'checked' && <Warnings texts={step.outcome.warnings} />}
      {step.state === 'checked' && effectOf(step.outcome) !== 'Unchanged' && (
        <ObjectDiff {...step.outcome} isRevealed={isRevealed} />
      )}
    </Card>
  )
}

/** One object that "Apply YAML" has written. */
export function AppliedCard({ object }: { object: AppliedObject }): VNode {
  const { kind, effect } = object
  const link = <a href={objectLink(object, object)}>{`${kind} ${keyOf(object)}`}</a>
  const badge = <Badge tone={effect === 'Unchanged' ? 'muted' : 'good'}>{effect}</Badge>
  return <Card title={link} actions={badge} />
}

function titleOf(step: ApplyYamlStep): string {
  const { kind, name } = step.manifest
  if (step.state !== 'checked') return `${kind} ${name}`
  return `${kind} ${keyOf((step.outcome.after as unknown as KubeObject).metadata)}`
}

function statusOf(step: ApplyYamlStep): readonly [ColorTone, string] {
  if (step.state === 'failed') return ['bad', 'Refused']
  if (step.state === 'waiting') return ['muted', 'Not checked']
  const effect = effectOf(step.outcome)
  return effect === 'Unchanged' ? ['muted', effect] : ['info', `To be ${effect.toLowerCase()}`]
}
