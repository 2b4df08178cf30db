/* The files of the web console, as they are in src/admin/console/built. See console_files.cpp. */
.macro file name, path
  .global \name
  .global \name\()_end
\name:
  .incbin "\path"
\name\()_end:
  .byte 0
.endm

.section .rodata
file tandemq_console_index, "src/admin/console/built/index.html"
file tandemq_console_script, "src/admin/console/built/app.js"
file tandemq_console_style, "src/admin/console/built/style.css"

.section .note.GNU-stack,"",%progbits
