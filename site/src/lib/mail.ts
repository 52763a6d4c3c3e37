// Kinds of mail, in words.
import type { Schemas } from './api.ts';

export const kMailWords: Record<Schemas['MailKind'], string> = {
  job_done: 'Job finished', job_failed: 'Job failed', job_waiting: 'Job waiting for 15 minutes',
  machine_silent: 'Machine offline for 10 minutes', machine_back: 'Machine back online', machine_quarantined: 'Machine quarantined or drained',
  weekly: 'Weekly machine summary (Mondays)', coordinator_connected: 'Coordinator connected', operator_attention: 'Pool needs attention',
};
export const kHowWords: Record<Schemas['MailHow'], string> = { 'at-once': 'Immediately', daily: 'Daily', off: 'Off' };
