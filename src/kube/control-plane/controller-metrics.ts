import type { Metric } from '../apiserver/index.ts'
import type { ControllerMetrics } from '../client/runner/runner.ts'

type Figure = Exclude<keyof ControllerMetrics, 'name'>

const METRICS: readonly (readonly [figure: Figure, name: string, help: string])[] = [
  ['plans', 'keelson_controller_plans_total', 'Number of times that a key was planned.'],
  ['writes', 'keelson_controller_writes_total', 'Number of writes that were stored.'],
  ['errors', 'keelson_controller_errors_total', 'Number of plans that threw or were refused.'],
  ['planSeconds', 'keelson_controller_plan_seconds_total', 'Time spent planning.'],
  ['queueDepth', 'keelson_controller_queue_depth', 'Number of keys that wait to be planned.'],
]

/** The figures of the running controllers, labelled by controller. */
export function controllerMetrics(controllers: readonly ControllerMetrics[]): readonly Metric[] {
  return METRICS.map(([figure, name, help]) => {
    const values: Record<string, number> = {}
    // Several runners may share one of upstream's names.
    for (const each of controllers) values[each.name] = (values[each.name] ?? 0) + each[figure]
    return { name, help, label: 'controller', values }
  })
}
