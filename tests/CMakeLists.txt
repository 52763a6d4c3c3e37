add_link_options(${MUSTER_TEST_LINKER})
# Unit tests sit beside their code; here is what spans several folders.
add_executable(sim_seeds sim/seeds.cc)
target_link_libraries(sim_seeds PRIVATE muster_sim)
muster_precompile(sim_seeds messages)
if(MUSTER_SANITIZE)
  muster_test(sim.sanitized sim_seeds 1 2)
elseif(MUSTER_WHOLE AND NOT MUSTER_QUICK)
  # A hundred pools under faults; thousands by ./dev sim.
  muster_test(sim.seeds sim_seeds 1 100)
  # A storage node retires from one researcher's job, and does not go to the other researcher.
  muster_test(sim.retiring_store sim_seeds 592951249 1)
  muster_test(sim.failed_item_with_all_classes sim_seeds 346 1)
  # One seed for each kind of failure that new seeds have shown.
  foreach(case IN ITEMS stored_vote_contradicted:77101328 trust_in_restored_database:41892340
      contradicted_last_segment:2009 crawler_holds_all_texts:4190 contradicted_reply_stays:11145930
      feed_on_shared_link:41892445 stored_text_partly_adopted:41892190 text_of_other_class:77100574
      too_few_honest_voters:77100092 job_waits_for_store:41892257 open_job_waits_for_store:41892318
      comparison_is_no_leak:41892054 refuted_text_asked_again:530000176 deferred_message:530001087
      crawler_and_forced_run:530002794 crawler_holds_lease:530002836 store_returns_late:610000851
      holding_lost:730000308 confirmation_for_other_server:740001396 copy_in_both_directions:740000351
      idle_stores_fail_in_turn:740001581 withdrawn_text:740001051 vote_on_intruders_disk:750002822
      record_of_forgotten_run:750001011 two_open_jobs:750000806 objector_alone:760000682
      distrust_with_unknown_outcome:760001856 huge_epoch:760003761)
    string(REPLACE ":" ";" case "${case}")
    list(GET case 0 name)
    list(GET case 1 seed)
    muster_test(sim.${name} sim_seeds ${seed} 1)
  endforeach()
  # Rates of wrong answers in pools with liars, and how soon a server of 10,000 notices who is lost.
  muster_test(sim.batches sim_seeds 1 1 batches)
  muster_test(sim.conversations sim_seeds 1 1 conversations)
  muster_test(sim.liars muster sim --liars 5000 LONG)
  muster_test(sim.detection muster sim --nodes 10000)
  muster_test(sim.scaling muster sim --scale 200)
endif()
if(MUSTER_SANITIZE)
  add_subdirectory(fuzz)  # The targets measure memory through the sanitizers' hooks.
endif()
# From rows and answers to the result files, which spans several layers.
add_executable(lm_eval_results_test scoring/lm_eval_results_test.cc)
target_link_libraries(lm_eval_results_test PRIVATE muster_host muster_results source_folder GTest::gmock GTest::gtest_main)
muster_precompile(lm_eval_results_test tests)
muster_test(eval.lm_eval_results lm_eval_results_test)
# Real roles over simulated ports, as text. One test a script.
add_executable(interaction_test)
muster_sources(interaction_test interaction/commands.cc interaction/stage.cc)
muster_sources(interaction_test interaction/runner.cc interaction/sweep_test.cc interaction/repeated_job_test.cc
  interaction/partial_job_test.cc interaction/open_job_test.cc interaction/lopsided_pool_test.cc
  interaction/stored_votes_test.cc TESTS)
target_include_directories(interaction_test PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}")
# libc comes first for its regcomp(), as in cmake/muster.cmake.
target_link_libraries(interaction_test PRIVATE -l:libc.so.6 muster_sim source_folder GTest::gmock GTest::gtest_main)
muster_precompile(interaction_test tests)
muster_test(roles.interaction interaction_test --gtest_filter=Commands.*)
muster_test(roles.sweep interaction_test --gtest_filter=SimulatedSweep.*)
muster_test(roles.partial_job interaction_test --gtest_filter=PartialJob.*)
muster_test(roles.open_job interaction_test --gtest_filter=OpenJob*)
muster_test(roles.repeated_job interaction_test --gtest_filter=Kinds/RepeatedJob.*)
muster_test(roles.stored_votes interaction_test --gtest_filter=Kinds/StoredVotes*)
muster_test(roles.lopsided_pool interaction_test
  --gtest_filter=Shapes/Lopsided.*:ProvisionalScore.*:TrustedRedundancy.*:ReferenceClass.*)
file(GLOB scripts CONFIGURE_DEPENDS interaction/*.txt)
foreach(script ${scripts})
  get_filename_component(name "${script}" NAME_WE)
  muster_test(roles.interaction.${name} interaction_test --gtest_filter=interaction/Script.PrintsWhatItSays/${name})
endforeach()
if(MUSTER_WHOLE)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  set(bin "${CMAKE_BINARY_DIR}/bin")
  set(models "${CMAKE_SOURCE_DIR}/build/models")
  # A version manager's wrapper takes longer to start than Python does.
  execute_process(COMMAND "${Python3_EXECUTABLE}" -c "import sys; print(sys.executable, end='')"
    OUTPUT_VARIABLE python3 COMMAND_ERROR_IS_FATAL ANY)
  set(transformers_python "${CMAKE_SOURCE_DIR}/build/deps/transformers/bin/python")
  set(tools_python "${CMAKE_SOURCE_DIR}/build/deps/tools/bin/python")
  # add_python_test(NAME PYTHON FILE ARGUMENT... [LABELS LABEL...]) runs a file as a module from the repository's root, so
  # that it can import tests.support. ./dev test runs a test with the label `long` only by name or with `all`.
  # Labels such as `needs.torch` name what must be installed for it: see tools/dev/lib/test_needs.sh.
  function(add_python_test name python file)
    cmake_parse_arguments(ARG "" "" "LABELS" ${ARGN})
    cmake_path(ABSOLUTE_PATH file NORMALIZE)
    file(RELATIVE_PATH module "${CMAKE_SOURCE_DIR}" "${file}")
    cmake_path(REMOVE_EXTENSION module)
    string(REPLACE / . module "${module}")
    add_test(NAME ${name} COMMAND "${python}" -m ${module} ${ARG_UNPARSED_ARGUMENTS} WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
    set_tests_properties(${name} PROPERTIES ENVIRONMENT "MUSTER_BIN=${bin};MUSTER_MODELS=${models}" TIMEOUT 900)
    set_property(TEST ${name} APPEND PROPERTY LABELS ${ARG_LABELS})
  endfunction()
  # A file whose tests are found by a pattern sets their properties itself, in lines such as `# ctest: LABELS long`.
  # The tests with `RESOURCE_LOCK interfaces` run one at a time, because a browser drops its requests when a network
  # interface comes or goes.
  function(set_marked_properties name)
    foreach(line ${ARGN})
      string(REGEX REPLACE "^ *# ctest: " "" words "${line}")
      separate_arguments(words)
      set_property(TEST ${name} APPEND PROPERTY ${words})
    endforeach()
  endfunction()
  # One test a file.
  function(add_file_test name python file)
    add_python_test(${name} "${python}" "${file}" --verbose ${ARGN})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${file}")
    file(STRINGS "${file}" marks REGEX "^# ctest: ")
    set_marked_properties(${name} ${marks})
  endfunction()
  # One test a row, which is one method. An indented `# ctest:` line applies to the next row only.
  function(add_rows folder python)
    file(GLOB files CONFIGURE_DEPENDS ${folder}/*_test.py)
    foreach(file ${files})
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${file}")
      get_filename_component(name "${file}" NAME_WE)
      string(REGEX REPLACE "_test$" "" name "${name}")
      file(STRINGS "${file}" file_marks REGEX "^# ctest: ")
      file(STRINGS "${file}" lines REGEX "^class |^    def test_|^    # ctest: ")
      set(row_marks "")
      foreach(line ${lines})
        if(line MATCHES "^class ([A-Za-z0-9]+)")
          set(class ${CMAKE_MATCH_1})
        elseif(line MATCHES "def test_([a-z0-9_]+)")
          set(test ${folder}.${name}.${CMAKE_MATCH_1})
          add_python_test(${test} "${python}" "${file}" --verbose ${class}.test_${CMAKE_MATCH_1})
          set_property(TEST ${test} APPEND PROPERTY ENVIRONMENT PYTHONWARNINGS=ignore::ResourceWarning)
          set_marked_properties(${test} ${file_marks} ${row_marks})
          set(row_marks "")
        elseif(line MATCHES "^    # ctest: ")
          list(APPEND row_marks "${line}")
        endif()
      endforeach()
    endforeach()
  endfunction()
  # Real processes, sockets, signals and disks.
  file(GLOB_RECURSE files CONFIGURE_DEPENDS system/*_test.py)
  foreach(file ${files})
    get_filename_component(name "${file}" NAME_WE)
    add_file_test(system.${name} "${tools_python}" "${file}")
  endforeach()
  # A rogue against real processes.
  add_rows(insider "${tools_python}")
  # What users of such systems met, by its number.
  add_rows(faults "${python3}")
  # The wheel, the .deb and the tarball. ./dev test install adds the installations that download or compile.
  add_python_test(install.packages "${python3}" install/packages_test.py --verbose
    LABELS needs.llama needs.torch)
  add_python_test(install.dev "${python3}" install/dev_install_test.py --verbose LABELS builds.environment)
  # The documentation tools, and that the command reference matches the help texts.
  add_test(NAME docs.tools COMMAND "${python3}" "${CMAKE_SOURCE_DIR}/tools/docs_test.py")
  add_test(NAME docs.cli_reference COMMAND "${python3}" "${CMAKE_SOURCE_DIR}/tools/cli_reference.py"
    --check --bin "${bin}")
  # The examples of the README and the manual.
  add_python_test(docs.transcript "${python3}" docs/transcript_test.py)
  add_python_test(docs.examples "${tools_python}" docs/examples.py LABELS needs.torch)
  add_python_test(docs.slow_examples "${tools_python}" docs/examples.py --slow LABELS long needs.torch needs.harnesses)
  set_tests_properties(docs.examples docs.slow_examples PROPERTIES TIMEOUT 1800)
  # Longer, and with other seeds: ./dev chaos.
  add_python_test(system.chaos "${python3}" "${CMAKE_SOURCE_DIR}/tools/chaos.py"
    --bin "${bin}" --model "${models}/random-neox" --seed 1 --minutes 0.7 LABELS long)
  set_tests_properties(system.chaos PROPERTIES RUN_SERIAL ON)
  # The pages, on a stand-in for the server: units, sizes, and what they do in a browser. The rest: ./dev site walk.
  add_test(NAME website.pages COMMAND "${CMAKE_SOURCE_DIR}/dev" site)
  set_tests_properties(website.pages PROPERTIES LABELS "builds.environment;needs.site;needs.browser;long" RUN_SERIAL ON TIMEOUT 1200)
  add_test(NAME website.quick COMMAND "${CMAKE_SOURCE_DIR}/dev" site quick)
  set_tests_properties(website.quick PROPERTIES LABELS "builds.environment;needs.site" RUN_SERIAL ON TIMEOUT 1200)
  # A large job, smaller here; whole by ./dev bench large.
  add_python_test(system.large "${tools_python}"
    "${CMAKE_SOURCE_DIR}/bench/large.py" "${bin}" "${models}/random-neox" --items 2000 --stop 2 --every 4
    LABELS builds.environment builds.programs builds.muster-large)
  set_tests_properties(system.large PROPERTIES RUN_SERIAL ON)
  # The transformers engine (python/tests). Each process spends seconds on imports, so the files are grouped.
  function(add_models_test name)
    cmake_parse_arguments(ARG "" "" "LABELS" ${ARGN})
    list(TRANSFORM ARG_UNPARSED_ARGUMENTS REPLACE "(.+)" "tests/\\1_test.py" OUTPUT_VARIABLE files)
    add_test(NAME models.${name} WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}/python"
      COMMAND "${transformers_python}" -m pytest -q -rfEs ${files})
    set_tests_properties(models.${name} PROPERTIES ENVIRONMENT
      "MUSTER_BIN=${bin};MUSTER_MODELS=${models};OMP_NUM_THREADS=1" TIMEOUT 900)
    set_property(TEST models.${name} APPEND PROPERTY LABELS needs.torch ${ARG_LABELS})
  endfunction()
  add_models_test(architectures architectures sharing generation batching cards LABELS long)
  add_models_test(native_engine native_families native_engine text_rules sampling steps gpu_use notes model_sources
    transformers_import vllm_limits)
  add_models_test(images images bad_images chat_images questions_images)
  add_models_test(files bad_input convert digest formats LABELS long)
  add_models_test(lm_eval lm_eval plugin chat_faults gguf_metadata tasks_faults math_step)
  add_models_test(lm_eval_tasks tasks tasks_bad_input chat_tasks unsupported_settings)
  add_models_test(lm_eval_pool pool LABELS long)
  add_models_test(lm_eval_pool_tasks tasks_pool LABELS long)
  add_models_test(process machine serve LABELS long)
  add_models_test(api api questions sweeps trainer versions node_report)
  # `muster serve`. The Python of its clients runs the tests, except those that import the endpoint's code.
  function(add_serve_test name environment file)
    add_python_test(serve.${name} "${CMAKE_SOURCE_DIR}/build/deps/${environment}/bin/python" serve/${file}_test.py --verbose ${ARGN})
    set_property(TEST serve.${name} APPEND PROPERTY LABELS needs.torch needs.harnesses)
  endfunction()
  add_serve_test(parsing transformers parsing)
  add_serve_test(families transformers families)
  add_serve_test(images harnesses images)
  add_serve_test(http harnesses http)
  add_serve_test(harness harnesses command Harness LABELS long)
  add_serve_test(local harnesses command Flags Local)
  add_serve_test(slurm harnesses command Slurm LABELS long)
  add_serve_test(pool harnesses pool Scripted LABELS long)
  add_serve_test(samples harnesses pool Samples)
  add_serve_test(cache harnesses pool Cache LABELS long)
  add_serve_test(faults harnesses pool Faults)
  add_serve_test(inspect harnesses harnesses Harnesses.test_inspect_twice)
  add_serve_test(lm_eval harnesses harnesses Harnesses.test_lm_evals_local_chat_completions)
  # Tool calls in a checkpoint's own format.
  function(add_calls_test name file)
    add_python_test(calls.${name} "${CMAKE_SOURCE_DIR}/build/deps/transformers/bin/python" calls/${file}_test.py --verbose ${ARGN})
    set_property(TEST calls.${name} APPEND PROPERTY LABELS needs.torch)
  endfunction()
  add_calls_test(reading reading)
  add_calls_test(templates templates)
  add_calls_test(run run Run)
  add_calls_test(all_templates run AllTemplates LABELS long)
  # Models behind a server: mocks and `muster serve`, and in a long test Ollama and llama-server.
  file(GLOB files CONFIGURE_DEPENDS served/*_test.py)
  foreach(file ${files})
    string(REGEX REPLACE ".*/(.*)_test.py" "served.\\1" name "${file}")
    add_file_test(${name} "${python3}" "${file}")
  endforeach()
  # GGUF files on the llama engine.
  file(GLOB files CONFIGURE_DEPENDS llama/*_test.py)
  foreach(file ${files})
    string(REGEX REPLACE ".*/(.*)_test.py" "llama.\\1" name "${file}")
    add_file_test(${name} "${transformers_python}" "${file}" LABELS needs.llama needs.torch)
  endforeach()
  # The native tokenizer against transformers.
  add_executable(engine_tokenizer_probe tokenizer/probe.cc)
  target_link_libraries(engine_tokenizer_probe PRIVATE muster_engine_tokenizer)
  add_python_test(engine.tokenizers "${transformers_python}" tokenizer/transformers_test.py --verbose
    LABELS builds.environment builds.engine_tokenizer_probe needs.torch)
  set_property(TEST engine.tokenizers APPEND PROPERTY ENVIRONMENT "MUSTER_TOKENIZER_PROBE=$<TARGET_FILE:engine_tokenizer_probe>")
  # The engine against transformers' committed reference values; all of them by `./dev bench parity`.
  foreach(model random-neox pythia-14m pythia-70m SmolLM2-135M-Instruct)
    set(items 10)
    if(model MATCHES "^Smol")
      set(items 2)
    endif()
    add_python_test(parity.${model} "${python3}" "${CMAKE_SOURCE_DIR}/bench/parity.py" "${bin}"
      "${models}/${model}" "${CMAKE_SOURCE_DIR}/tests/data/parity_${model}.jsonl.gz" --items ${items})
  endforeach()
endif()
