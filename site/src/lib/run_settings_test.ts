import { expect, test } from 'vitest';
import { add_to_query, request_fields, setting_problems, settings_from, settings_of_run, shot_fields, shots_text } from './run_settings.ts';

test('a link to the form repeats the settings of a run', () => {
  const shared = { apply_chat_template: true, system_instruction: 'A & B\n', think_end_token: '</think>', repeats: 8, scorer: 'math' as const, gen_kwargs: { do_sample: true, temperature: 0.6, min_p: 0 } };
  const query = new URLSearchParams(), settings = settings_of_run({ ...shared, chat_template_args: { enable_thinking: false } });
  if (settings) add_to_query(settings, query);
  expect(request_fields(settings_from(query))).toEqual({ ...shared, enable_thinking: false, fewshot_as_multiturn: false });
});

test('one sample is sent, because some tasks take more by default', () => {
  const settings = settings_of_run({ single_sample: true });
  expect(settings && request_fields(settings)).toEqual({ repeats: 1 });
});

test('a run with settings that the form lacks gets no link', () => {
  for (const run of [{ gen_kwargs: { until: ['x'] } }, { gen_kwargs: { temperature: 1 } }, { sampling_seed: 0 }, { apply_chat_template: 'tools' }]) expect(settings_of_run(run)).toBeNull();
});

test('invalid and inactive values are not sent', () => {
  const settings = settings_from(new URLSearchParams('temperature=0,6&repeats=2.5&thinking=true&scorer=grade.py:check'));
  expect(Object.keys(setting_problems(settings))).toEqual(['temperature', 'repeats']);
  expect(request_fields(settings)).toEqual({});
});

test('the shots of a run survive the link to the form', () => {
  expect(shot_fields(shots_text(0, { hellaswag: 10, mmlu: 5 }))).toEqual({ num_fewshot: 0, task_fewshot: { hellaswag: 10, mmlu: 5 } });
  expect(shot_fields(shots_text(5))).toEqual({ num_fewshot: 5 });
  expect(shot_fields(shots_text(null))).toEqual({ num_fewshot: null });
});

test.each(['many', '1,2', 'a=1,a=2', '=1', 'a=', '-1'])('%s is refused', (text) => {
  expect(shot_fields(text)).toBeNull();
});
