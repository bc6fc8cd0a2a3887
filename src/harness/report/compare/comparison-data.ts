import type { FaultBand, Microseconds, RecordedMessage, RunInfo } from '../report-data.ts';

/** The data for the page that compares two runs. It is embedded in the page, like report data. */
export interface Comparison {
  /** Sentences that describe where and how the runs diverge. */
  summaryLines: string[];
  /** The options that differ, with the value in each run. */
  options: [name: string, first: string, second: string][];
  runs: [ComparedRun, ComparedRun];
  /** The time of the first event that differs. Omitted if the runs are identical. */
  divergedAt?: Microseconds;
  /** Other runs that the second run can be compared with. */
  others: { title: string; address: string; isChosen: boolean }[];
}

/** One of two compared runs, with its messages around the point of divergence. */
export interface ComparedRun {
  startedAt: string;
  /** The URL of the run's report. */
  address: string;
  verdict: RunInfo['verdict'];
  /** A short summary of the run's result. */
  summary: string;
  nodes: string[];
  faults: FaultBand[];
  messages: RecordedMessage[];
  /** This run's first event after the common prefix. Omitted if the run has no more events. */
  next?: JournalEvent;
}

/** The sending or delivery of a message. */
export interface JournalEvent {
  type: 'send' | 'recv';
  at: Microseconds;
  id: number;
  src: string;
  dest: string;
  /** The `type` field of the message body. */
  name: string;
  /** The message body as JSON, with long values truncated. */
  body: string;
}
