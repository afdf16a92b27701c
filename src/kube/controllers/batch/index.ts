/**
 * Work that runs to completion: Jobs, their deletion after a TTL, and CronJobs.
 *
 * A Job counts each pod once, even if the pod is deleted or the controller crashes. tracking.ts
 * explains how, and job.ts puts the steps in order.
 */
import type { Controller } from '../../client/runner/controller.ts'
import { cronJobs } from './cron-job.ts'
import { jobs } from './job.ts'
import { ttlAfterFinished } from './ttl-after-finished.ts'

/** The controllers of Jobs and CronJobs. */
export const BATCH_CONTROLLERS: readonly Controller[] = [cronJobs, jobs, ttlAfterFinished]
