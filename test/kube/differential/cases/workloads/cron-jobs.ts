import { each, stepsFor, type Suite } from '../../steps.ts'
import { CONTAINER, LABELS, lifeCycle, templateCases } from './templates.ts'

const template = { spec: { restartPolicy: 'OnFailure', containers: [CONTAINER] } }
const spec = { schedule: '*/5 * * * *', jobTemplate: { spec: { template } } }
const steps = stepsFor({ apiVersion: 'batch/v1', kind: 'CronJob', spec })
const { create, merge } = steps

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.suspend': true }),
    ...templateCases(steps, 'spec.jobTemplate.spec.template'),
    ...each((schedule: string) => create({ 'spec.schedule': schedule }), {
      'has no schedule': '',
      'runs daily': '@daily',
      'runs every 90 minutes': '@every 1h30m',
      'runs at reboot': '@reboot',
      'runs on weekdays': '0 9-17/2 * JAN-jun MON-FRI',
      'runs on day 7': '0 0 * * 7',
      'runs at minute 60': '60 * * * *',
      'runs on the last day': '0 0 L * *',
      'has six fields': '0 0 12 * * ?',
      'has a zone in its schedule': 'CRON_TZ=UTC 0 0 * * *',
    }),
    ...each((zone: string) => create({ 'spec.timeZone': zone }), {
      'has a time zone': 'Europe/Berlin',
      'has the zone Etc/UTC': 'Etc/UTC',
      'has an unknown zone': 'Mars/Olympus',
      'has the local zone': 'Local',
      'has an empty zone': '',
      'has an offset for a zone': '+01:00',
    }),
    ...each(create, {
      'has a name of 53 characters': { 'metadata.name': 'a'.repeat(53) },
      'forbids concurrent runs': { 'spec.concurrencyPolicy': 'Forbid' },
      'has an unknown concurrency policy': { 'spec.concurrencyPolicy': 'Queue' },
      'has a negative starting deadline': { 'spec.startingDeadlineSeconds': -1 },
      'keeps no history': {
        'spec.successfulJobsHistoryLimit': 0,
        'spec.failedJobsHistoryLimit': 0,
      },
      'has a selector': { 'spec.jobTemplate.spec.selector.matchLabels': LABELS },
      'has a manual selector': { 'spec.jobTemplate.spec.manualSelector': true },
      'labels its Jobs': { 'spec.jobTemplate.metadata.labels': LABELS },
      'has a negative backoff limit': { 'spec.jobTemplate.spec.backoffLimit': -1 },
    }),
    'reports a run': [
      create(),
      merge(
        { status: { lastScheduleTime: '2025-01-01T00:00:00Z', active: [{ name: 'a-1' }] } },
        '/status',
      ),
    ],
  },
}
