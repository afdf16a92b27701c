import type { VNode } from 'preact'
import { Pod } from '../../../../kube/api/generated/core.ts'
import type { KubeObject } from '../../../../kube/api/objects/resource.ts'
import { Card, Facts } from '../../kit/layout.tsx'
import { Age } from '../../kube/age.tsx'
import { annotationsOf, conditionsOf, factsOf, type FactTexts } from '../model/facts.ts'
import { isKind } from '../model/kinds.ts'
import { podStatus } from '../model/pod-status.ts'
import { NodeLink, StatusBadge } from '../parts/labels.tsx'

interface Props {
  readonly object: KubeObject
}

/** The main fields of an object, its labels and its annotations. */
export function Details({ object }: Props): VNode {
  const { creationTimestamp, deletionTimestamp, finalizers = [], labels = {} } = object.metadata
  const pod = isKind(object, Pod) ? object : undefined
  const status = pod && podStatus(pod)
  const facts = {
    Status: status && <StatusBadge status={status} />,
    Node: pod && <NodeLink name={pod.spec.nodeName} />,
    ...Object.fromEntries(Object.entries(factsOf(object)).filter(([, text]) => text)),
    Age: <Age since={creationTimestamp} />,
  }
  return (
    <Card>
      {deletionTimestamp !== undefined && (
        <p class="banner warn">
          This object is being deleted.
          {finalizers.length > 0 && ` It waits for the finalizers ${finalizers.join(', ')}.`}
        </p>
      )}
      {status?.problem !== undefined && <p class={`banner ${status.tone}`}>{status.problem}</p>}
      <Facts of={facts} />
      <Pairs title="Labels" pairs={labels} />
      <Pairs title="Annotations" pairs={annotationsOf(object)} />
    </Card>
  )
}

/** The conditions of an object, if it has any. */
export function Conditions({ object }: Props): VNode | null {
  const conditions = conditionsOf(object)
  if (conditions.length === 0) return null
  return (
    <Card title="Conditions">
      <table class="conditions">
        {conditions.map((condition) => (
          <tr key={condition.type}>
            <th scope="row">{condition.type}</th>
            <td>
              <StatusBadge status={condition} />
            </td>
            <td>{condition.reason}</td>
            <td class="muted">{condition.message}</td>
            <td class="muted">
              <Age since={condition.since} />
            </td>
          </tr>
        ))}
      </table>
    </Card>
  )
}

function Pairs({ title, pairs }: { title: string; pairs: FactTexts }): VNode | null {
  const entries = Object.entries(pairs)
  if (entries.length === 0) return null
  return (
    <div class="pairs">
      <small>{title}</small>
      <ul aria-label={title}>
        {entries.map(([key, value]) => (
          <li key={key} title={value}>
            <span class="muted">{key}</span> {value ?? <i>not shown</i>}
          </li>
        ))}
      </ul>
    </div>
  )
}
