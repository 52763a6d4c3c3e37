task: facts
dataset_path: csv
dataset_kwargs: {data_files: {test: examples/choices.csv}}
test_split: test
output_type: multiple_choice
doc_to_text: question
doc_to_choice: "{{[A, B, C]}}"
doc_to_target: "{{'ABC'.index(answer)}}"
metric_list: [{metric: acc, aggregation: mean, higher_is_better: true}]
