# The files of the web page become a library of their own, so that a change of the page compiles nothing else.
page_data = custom_target('page_files', output: 'page_files.cpp',
  input: files('ui/index.html', 'ui/style.css', 'ui/icon.svg',
    'ui/main.js', 'ui/api.js', 'ui/stream.js', 'ui/model.js', 'ui/dom.js', 'ui/words.js', 'ui/chart.js', 'ui/parts.js', 'ui/tasks.js',
    'ui/task_dialog.js', 'ui/cluster_views.js', 'ui/write_views.js', 'ui/actor_views.js', 'ui/line_views.js', 'ui/object_views.js',
    'ui/events.js', 'ui/links.js',
    'ui/service_views.js', 'ui/supervision_views.js', 'ui/key_views.js', 'ui/key_editor.js', 'ui/machine_views.js',
    'ui/machine_progress.js', 'ui/job_log.js', 'ui/inspection_views.js'),
  command: [python, files('embed.py'), '@OUTPUT@', '@INPUT@'])
page_dep = declare_dependency(link_with: static_library('holdfast_page', page_data, include_directories: root_inc,
  override_options: 'unity=off'))
