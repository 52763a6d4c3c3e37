// Words and links for the boards of the lab's own questions.
import type { Schemas } from '../../lib/api.ts';
import { count, counted } from '../../lib/format.ts';

type Board = Schemas['BoardSummary'];

export const kOwnBoards = '/leaderboard/own';
export const own_board_path = ({ id }: Pick<Board, 'id'>): string => `${kOwnBoards}/${id}`;

// "30 questions", "6 of 30 questions" or "6 random of 30 questions".
export function extent({ n, documents, is_subset }: Pick<Board, 'n' | 'documents' | 'is_subset'>): string {
  return n < documents ? `${count(n)}${is_subset ? ' random' : ''} of ${counted(documents, 'question')}` : counted(n, 'question');
}

// What tells a board from the others of its task. Two versions of a file can differ in nothing else than their ids.
export function describe_board(board: Board, all: Board[]): string {
  const varies_prompt = (one: Board) => one.runs.some((run) => run.settings.some((setting) => setting.startsWith('prompt ')));
  const words = (one: Board) => [extent(one), ...one.settings, ...(varies_prompt(one) ? ['several prompts'] : [])].join(', ');
  const has_twin = all.some((other) => other.id !== board.id && other.task === board.task && words(other) === words(board));
  return words(board) + (has_twin ? `, version ${board.id.slice(0, 4)}` : '');
}

// A sweep names its runs NAME/MODEL, and a row already shows the model.
export function short_name({ name = '', model }: Pick<Schemas['BoardRun'], 'name' | 'model'>): string {
  return name.includes(`/${model.name}`) ? name.slice(0, name.indexOf('/')) : name;
}

// The parts of a run's model that its label lacks, as far as they tell it from other rows.
export function model_details({ model }: Pick<Schemas['BoardRun'], 'model'>, all: Pick<Schemas['BoardRun'], 'model'>[]): string[] {
  const namesakes = all.filter((other) => (other.model.label ?? other.model.name) === (model.label ?? model.name) && other.model.revision === model.revision);
  return [
    ...(namesakes.some((other) => other.model.commit !== model.commit) ? [`@${model.commit.slice(0, 8)}`] : []),
    ...(all.some((other) => other.model.dtype !== model.dtype) ? [model.dtype] : []),
  ];
}
