import { expect, test } from 'vitest';
import { other_trainings, type Training, training_names } from './trainings.ts';

const training = (name: string, source: string, jobs = '', plot = 'p') => ({ name, source, plot, series: { checkpoints: 'c*', dtype: 'float32', options: '', points: [...jobs].map((job) => ({ job })) } }) as Training;

test('trainings are named by their experiments, and never alike', () => {
  const all = [training('lr3', './a/'), training('', './b/'), training('x', './c/'), training('x', './d/'), training('lr3', './a/')];
  expect(training_names(all)).toEqual(['lr3', './b/', 'x, ./c/', 'x, ./d/', 'lr3, earlier']);
});

test('an experiment is plotted beside other runs on the same questions', () => {
  const all = [training('same', '', '012'), training('shorter', '', '01'), training('other', '', '034'), training('unrelated', '', '56', 'q')];
  expect(other_trainings([training('own', '', '012')], all).map(({ name }) => name)).toEqual(['other']);
});
